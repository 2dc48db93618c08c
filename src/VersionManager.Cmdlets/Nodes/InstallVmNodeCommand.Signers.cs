using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Install;

namespace VersionManager.Cmdlets;

public sealed partial class InstallVmNodeCommand
{
    private static readonly TimeSpan SignerCheckTimeout = TimeSpan.FromMinutes(5);

    private readonly List<NodeReference> _given = [];
    private readonly Dictionary<string, Exception> _unchecked = new(StringComparer.OrdinalIgnoreCase);
    private bool _isRefused;

    /// <summary>Installs -AllowedSigner even if it does not trust a version that runs, as when you revoke a key. That version
    /// keeps running, but cannot start again after a crash or reboot.</summary>
    [Parameter]
    public SwitchParameter AcceptUntrustedVersion { get; set; }

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        foreach (string warning in new[] { _setup?.Signers?.Warning, _setup?.Operators?.Warning }.OfType<string>().Distinct())
            WriteWarning(warning);
        if (_setup?.Signers is { } signers && _given.Count > 0)
        {
            Progress.Begin("Checking the signatures of running versions", _given.Count);
            RunWorkflow(work => CheckSignersAsync(signers, work));
        }
        base.EndProcessing();
    }

    // All nodes are checked before any is changed.
    private async Task CheckSignersAsync(AllowedSigners signers, FleetWork work)
    {
        var survey = await (work with { Timeout = SignerCheckTimeout })
            .AskAsync(_given, (node, timeout) => new SignerCheck(node, signers).RunAsync(timeout))
            .ConfigureAwait(false);
        foreach ((NodeReference node, Exception error) in survey.Failures)
            _unchecked[node.Name] = error;
        foreach ((NodeReference node, (IReadOnlyList<string> untrusted, bool revokes)) in survey.Responses)
        {
            if (untrusted.Count == 0)
                continue;
            string problem =
                $"{node.Name}: with these signers, {string.Join(", ", untrusted)} could not start again after a crash or reboot. "
                + "Allow the key for that application, or sign the release with an allowed key and publish it again.";
            // Scripts install the first signers while unsigned versions run, and sign those afterwards.
            if (AcceptUntrustedVersion || !revokes)
            {
                work.Output.WriteWarning(problem);
                continue;
            }
            _isRefused = true;
            string advice = "No node was changed. To install the signers anyway, use -AcceptUntrustedVersion.";
            work.Fail(new NodeException(NodeErrorKind.VersionUntrusted, node.Name, $"{problem} {advice}"), node.Name);
        }
    }
}

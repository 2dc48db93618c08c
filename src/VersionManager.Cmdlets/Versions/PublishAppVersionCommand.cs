using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Signing;
using VersionManager.Fleet;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Signing;

namespace VersionManager.Cmdlets;

/// <summary>Sends a release to nodes, which upgrade to its version; other nodes fetch it from them.</summary>
/// <remarks>Refuses, also with -WhatIf, a release whose clients would lose data that an older version has in its state folders.
/// A cutover release is published only if every node's daemon supports it. If it
/// is clustered, the given nodes become members of the cluster, and must all take part in its cutovers.
/// The version spreads to the application's peers without gates. For a canary and waves, use Invoke-AppUpgrade.</remarks>
/// <example>
/// <code>Publish-AppVersion ./build/1.0 -Node n1, n2, n3</code>
/// <para>Sends a release to three nodes, which start it.</para>
/// </example>
/// <example>
/// <code>Publish-AppVersion ./build/2.0 -Node n1 | Wait-AppUpgrade</code>
/// <para>Publishes a newer version to one node. From there it spreads by itself, with the application's own messages.</para>
/// </example>
/// <example>
/// <code>Publish-AppVersion ./build/2.0 -Node n1 -Shadow</code>
/// <para>Runs 2.0 with a copy of the state and without clients, for Compare-AppVersion.</para>
/// </example>
[Cmdlet(VerbsData.Publish, "AppVersion", SupportsShouldProcess = true, DefaultParameterSetName = RealSet)]
[OutputType(typeof(PublishedRelease))]
public sealed partial class PublishAppVersionCommand : NodeActionCmdlet
{
    private readonly List<(NodeReference Node, ReleaseFolder Release)> _asked = [];

    // By folder, since each node that comes by the pipeline brings the same ones; null for what is no release.
    private readonly Dictionary<string, ReleaseFolder?> _releases = new(StringComparer.Ordinal);

    /// <summary>The folders of releases that <c>New-AppRelease</c> made.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Path { get; set; } = [];

    /// <summary>Only sends the release; the nodes do not upgrade to its version.</summary>
    [Parameter(ParameterSetName = RealSet)]
    public SwitchParameter NoStart { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter(ParameterSetName = RealSet)]
    public SwitchParameter Force { get; set; }

    /// <summary>An operator's SSH key, for republishing a withdrawn version on nodes that require signed records: a private
    /// key without a passphrase, or any key whose private half is in the SSH agent.</summary>
    [Parameter(ParameterSetName = RealSet)]
    [ValidateNotNullOrEmpty]
    public string? SigningKey { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept);

    private protected override string Activity => "Publishing a release";

    private protected override string DetachAdvice =>
        Shadow
            ? "Shadows that have started keep running, except those of a cluster. See them with Get-AppShadow."
            : "Nodes keep what was sent. Run Publish-AppVersion again to send the rest; "
                + "see nodes that have it all with Get-AppUpgrade.";

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        foreach (string path in Path)
        {
            if (Load(path) is ReleaseFolder release)
                _asked.AddRange(SelectNodes().Select(node => (node, release)));
        }
    }

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        if (Shadow)
            PublishShadows();
        else
            PublishVersions();
        base.EndProcessing();
    }

    private void PublishVersions()
    {
        Prepare((publication, targets) => publication.CheckPeersAsync(targets));
        if (!NoStart)
            WarnOfDataLoss();
        _asked.RemoveAll(asked => !IsConfirmed(asked.Node, asked.Release));
        NodeReference[] nodes = [.. _asked.Select(a => a.Node).DistinctBy(n => n.Name, StringComparer.OrdinalIgnoreCase)];
        if (nodes.Length <= Publication.MostUnsigned || AreGuarded(nodes))
        {
            Prepare((publication, targets) => publication.AddMembersAsync(targets));
            RecordSigner signer = SignerOf(SigningKey);
            foreach ((NodeReference node, ReleaseFolder release) in _asked)
                Enqueue(node, release, signer);
        }
    }

    private protected override void ProcessNode(NodeReference node) =>
        throw new NotSupportedException("Each node takes several releases: see ProcessRecord.");

    private static string NameOf(ReleaseFolder release) => $"{release.Manifest.Application} {release.Manifest.Version}";

    /// <summary>Runs a step for each release, and drops the nodes that it returns.</summary>
    private void Prepare(Func<Publication, NodeReference[], Task<IReadOnlyList<NodeReference>>> step)
    {
        foreach (IGrouping<ReleaseFolder, NodeReference> nodes in _asked.ToLookup(asked => asked.Release, asked => asked.Node))
        {
            IReadOnlyList<NodeReference> dropped = RunWorkflow(work => step(new Publication(nodes.Key, work), [.. nodes])) ?? [];
            var names = new HashSet<string>(dropped.Select(node => node.Name), StringComparer.OrdinalIgnoreCase);
            _asked.RemoveAll(asked => asked.Release == nodes.Key && names.Contains(asked.Node.Name));
        }
    }

    private void WarnOfDataLoss()
    {
        foreach (IGrouping<ReleaseFolder, NodeReference> nodes in _asked.GroupBy(asked => asked.Release, asked => asked.Node))
        {
            if (!RunWorkflow(work => new StartCheck([.. nodes], work).AllowsAsync(nodes.Key.Manifest)))
                _asked.RemoveAll(asked => asked.Release == nodes.Key);
        }
    }

    private bool IsConfirmed(NodeReference node, ReleaseFolder release) =>
        Confirmed(
            node.Name,
            $"Send the release of {NameOf(release)}"
                + (NoStart ? "" : " and start its guest. The version then spreads to every node that the application talks to"),
            Force
        );

    private void Enqueue(NodeReference node, ReleaseFolder release, RecordSigner signer) =>
        Enqueue(
            node,
            async (target, output, cancellation) =>
            {
                var key = new ReleaseKey(release.Manifest.Application, release.Manifest.Version);
                TombstoneSignature? signature = await signer
                    .SignPublicationAsync(target, key, cancellation)
                    .ConfigureAwait(false);
                var publication = new Publication(release, WorkOf(output) with { Cancellation = cancellation });
                output.Write(await publication.SendAsync(target, target.Name, !NoStart, signature).ConfigureAwait(false));
            }
        );

    private bool AreGuarded(NodeReference[] nodes)
    {
        Progress.Begin("Asking nodes which releases they run", nodes.Length);
        return RunWorkflow(work => Publication.AreGuardedAsync(nodes, work));
    }

    private ReleaseFolder? Load(string path)
    {
        string folder = SessionState.Path.GetUnresolvedProviderPathFromPSPath(path);
        if (_releases.TryGetValue(folder, out ReleaseFolder? known))
            return known;
        _releases[folder] = null;
        try
        {
            return _releases[folder] = ReleaseFolder.Load(folder);
        }
        catch (Exception error) when (error is ReleaseException or IOException or UnauthorizedAccessException)
        {
            WriteError(ErrorRecords.OfRelease(error, folder));
            return null;
        }
    }
}

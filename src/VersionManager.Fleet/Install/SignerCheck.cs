using System.Text.Json.Nodes;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Finds the versions that could not start again if a node trusted other signers. It changes nothing.</summary>
/// <remarks>It runs the node's ssh-keygen as the daemon does, so that it also works with a daemon that is old or down.</remarks>
internal sealed class SignerCheck(VmNode node, AllowedSigners signers)
{
    private const string Purpose = "checking the signatures of its releases";

    private string Releases => ShellText.Quote(node.Connection.Layout.StateFolder + "/releases");

    /// <summary>The versions, each with its reason, and whether the new signers take the trust from a signed one.</summary>
    /// <exception cref="NodeException">The node could not be examined.</exception>
    public async Task<(IReadOnlyList<string> Untrusted, bool Revokes)> RunAsync(CancellationToken cancellation)
    {
        NodeFacts facts = await NodeFacts.ProbeSystemAsync(node.Connection, cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        var script = new RemoteScript(node.Connection, facts, NodeErrorKind.InstallFailed);
        List<string> untrusted = [];
        int? needed = null;
        bool rejectsSigned = false;
        foreach (string release in await FindWantedAsync(script, cancellation).ConfigureAwait(false))
        {
            needed ??= await ReadThresholdAsync(script, cancellation).ConfigureAwait(false);
            int? keys = await CountKeysAsync(script, release, cancellation).ConfigureAwait(false);
            rejectsSigned |= keys < needed;
            string? reason = keys switch
            {
                null => "unsigned",
                0 => "no allowed key",
                _ when keys < needed => $"{keys} of {needed} keys",
                _ => null,
            };
            if (reason is not null)
                untrusted.Add($"{release.Replace('/', ' ')} ({reason})");
        }
        return (untrusted, rejectsSigned && facts.SignersSha256 != signers.Sha256);
    }

    /// <summary>The versions that should run, as APPLICATION/VERSION. Without a daemon, all that have ever run.</summary>
    private async Task<IEnumerable<string>> FindWantedAsync(RemoteScript script, CancellationToken cancellation)
    {
        try
        {
            return from known in await node.InstallClient.GetVersionsAsync(cancellation).ConfigureAwait(false)
                where
                    known
                        is { State: AppVersionState.Running }
                            or { State: AppVersionState.Upgrading or AppVersionState.Failed, HasServed: true }
                select $"{known.Application}/{known.Version}";
        }
        catch (NodeException) when (node.IsConnected)
        {
            string list =
                $"cd {Releases} 2>/dev/null || exit 0; for f in */*/served; do [ ! -e \"$f\" ] || echo \"${{f%/*}}\"; done";
            return Lines(await script.RunAsRootAsync(Purpose, list, cancellation).ConfigureAwait(false));
        }
    }

    private async Task<int> ReadThresholdAsync(RemoteScript script, CancellationToken cancellation)
    {
        string path = node.Connection.Layout.ConfigurationPath;
        JsonObject configuration = await NodeSettings.ReadAsync(script, path, cancellation).ConfigureAwait(false);
        return configuration["signatures"] is JsonValue value && value.TryGetValue(out int count) ? count : 1;
    }

    /// <summary>How many allowed keys have signed a release; null if it has no signature.</summary>
    private async Task<int?> CountKeysAsync(RemoteScript script, string release, CancellationToken cancellation)
    {
        string folder = $"{Releases}/{ShellText.Quote(release)}";
        string read = $"base64 {folder}/{ReleaseSignature.FileName} 2>/dev/null || true";
        byte[] file = Convert.FromBase64String(await script.RunAsRootAsync(Purpose, read, cancellation).ConfigureAwait(false));
        if (file.Length == 0)
            return null;
        IEnumerable<string> checks = ReleaseSignature
            .Split(file)
            .Select(signature =>
                $"printf %s {ShellText.Quote(signature)} >\"$work/signature\"\n"
                + $"if good=$(ssh-keygen -Y verify -f \"$work/signers\" -I {ShellText.Quote(release.Split('/')[0])} "
                + $"-n {ReleaseSignature.Namespace} -s \"$work/signature\" <{folder}/{WellKnown.ManifestName}); "
                + "then echo \"${good##* }\"; fi\n"
            );
        string verify =
            "work=$(mktemp -d); trap 'rm -r \"$work\"' EXIT\n"
            + $"printf %s {ShellText.Quote(signers.Text)} >\"$work/signers\"\n"
            + string.Concat(checks);
        return Lines(await script.RunAsRootAsync(Purpose, verify, cancellation).ConfigureAwait(false)).Distinct().Count();
    }

    private static string[] Lines(string output) => output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Signing;

namespace VersionManager.Fleet.Releases;

/// <summary>Sends a release to a node: only the files whose content the node has in no release yet.</summary>
internal sealed class ReleasePublisher(ReleaseFolder release, Action<string> warn)
{
    /// <summary>The operator's signature for republishing a withdrawn version; null for none.</summary>
    public TombstoneSignature? Republication { get; init; }

    /// <summary>Sends the release; the node verifies it.</summary>
    /// <param name="node">The node.</param>
    /// <param name="start">Whether the node upgrades to the version at once.</param>
    /// <param name="progress">Gets the number of sent bytes and the total.</param>
    /// <param name="cancellation">Cancels; sending again continues with the missing files.</param>
    /// <exception cref="NodeException">The node cannot be reached, or its daemon is too old for the release.</exception>
    /// <exception cref="ProblemException">The node refuses the release.</exception>
    /// <exception cref="ReleaseException">A file differs from the manifest.</exception>
    public async Task<PublishedRelease> PublishAsync(
        VmNode node,
        bool start,
        Action<long, long> progress,
        CancellationToken cancellation
    )
    {
        PublishedRelease sent = await SendAsync(node, progress, cancellation).ConfigureAwait(false);
        await node
            .Client.CommitReleaseAsync(sent.Application, sent.Version, new(start) { Signature = Republication }, cancellation)
            .ConfigureAwait(false);
        return sent with { Started = start };
    }

    /// <summary>Sends the release without committing it; otherwise like <see cref="PublishAsync"/>.</summary>
    public async Task<PublishedRelease> SendAsync(VmNode node, Action<long, long> progress, CancellationToken cancellation)
    {
        string application = release.Manifest.Application;
        Version version = release.Manifest.Version;
        NodeCapabilities capabilities = await node.Client.GetCapabilitiesAsync(cancellation).ConfigureAwait(false);
        RequireFeatures(capabilities);
        if (release.Manifest.EmptyFolders is [var folder, ..] && !capabilities.Has(Capability.ReleaseLinks))
            warn($"{node.Name}: its daemon omits empty folders, such as '{folder}'. Upgrade the daemon with Install-VmNode.");
        ReleaseUpload upload = await node
            .Client.BeginReleaseAsync(release.ManifestBytes, release.Signature, cancellation)
            .ConfigureAwait(false);
        IReadOnlyList<ReleaseFileSource> missing = release.Find(upload.Missing);
        long total = missing.Sum(file => file.Length);
        progress(0, total);
        if (!capabilities.Has(Capability.BatchUpload))
        {
            await UploadEachAsync(node, missing, sent => progress(sent, total), cancellation).ConfigureAwait(false);
        }
        else if (missing.Count > 0)
        {
            using FilesContent content = new(missing, sent => progress(Math.Min(sent, total), total));
            await node.Client.UploadFilesAsync(application, version, content, cancellation).ConfigureAwait(false);
        }
        int distinct = release.Manifest.Files.Select(f => f.Sha256).Distinct().Count();
        return new PublishedRelease(
            node.Name,
            application,
            version,
            missing.Count,
            total,
            distinct - missing.Count,
            Started: false
        )
        {
            Label = release.Manifest.Label,
        };
    }

    /// <summary>Fails if a daemon is too old for the release, or its node has another architecture.</summary>
    public void RequireFeatures(NodeCapabilities capabilities)
    {
        if (capabilities.Architecture is { } own && ReleaseArchitecture.FindMismatch(release, own) is { } mismatch)
            throw new NodeException(
                NodeErrorKind.UnsupportedNode,
                capabilities.Node,
                TerminalText.Escape(
                    $"{capabilities.Node}: the node is {own} and cannot run the release, because {mismatch}. "
                        + $"Make the release for {own} (docs/reference/nodes.md)."
                )
            );
        if (release.Signature is not null)
            capabilities.Require(Capability.Signatures, "signed releases");
        if (release.Manifest.Label is not null)
            capabilities.Require(Capability.ReleaseLabel, "'label' in release.json");
        if (release.Manifest.Links is [var link, ..])
            capabilities.Require(Capability.ReleaseLinks, $"symbolic links in releases, such as '{link.Path}'");
        if (release.Manifest.Root is not null)
            capabilities.Require(Capability.ReleaseRoot, "'root' in release.json");
        if (release.Manifest.Usr is not null)
            capabilities.Require(Capability.ReleaseUsr, "'usr' in release.json");
        if (release.Manifest.ReadOnlyRoot)
            capabilities.Require(Capability.ReleaseReadOnlyRoot, "'readOnlyRoot' in release.json");
        if (release.Manifest.Cpus is not null || release.Manifest.StopSignal is not null)
            capabilities.Require(Capability.ReleaseProcess, "'cpus' and 'stopSignal' in release.json");
        if (release.Manifest.Scratch is [var scratch, ..])
            capabilities.Require(Capability.ReleaseScratch, $"scratch folders, such as {scratch}");
        if (release.Manifest.HasOwnUser())
            capabilities.Require(Capability.ApplicationUser, "a user for each application, which a release without -User has");
        else if (!ReleaseRules.IsPlainUser(release.Manifest.User))
            capabilities.Require(Capability.ReleaseProcess, $"the user '{release.Manifest.User}' in release.json");
        if (release.Manifest.Environment.Keys.FirstOrDefault(name => !ReleaseRules.IsShellName(name)) is { } variable)
            capabilities.Require(Capability.ReleaseProcess, $"the variable name '{variable}' in release.json");
        if (release.Manifest.MigratesOnce())
            capabilities.Require(Capability.MigrationOnce, "a migration that runs once (MigrationStart Once)");
        if (release.Manifest.Worker is not null)
            capabilities.Require(Capability.ReleaseWorker, "'worker' in release.json");
        if (release.Manifest.WorkingFolder is not null)
            capabilities.Require(Capability.ReleaseWorkingFolder, "'workingFolder' in release.json");
        if ((release.Manifest.StartupTimeoutSeconds ?? release.Manifest.StopTimeoutSeconds) is not null)
            capabilities.Require(Capability.ReleaseTimeouts, "startup and stop timeouts in release.json");
        if (release.Manifest.Gateway?.Protocol is not null)
            capabilities.Require(Capability.GatewayProtocol, "'gateway.protocol' in release.json");
        if (release.Manifest.Gateway?.Assets is not null)
            capabilities.Require(Capability.GatewayAssets, "'gateway.assets' in release.json (-Asset)");
        if (release.Manifest.Gateway?.AssetHeaders is not null)
            capabilities.Require(Capability.AssetHeaders, "'gateway.assetHeaders' in release.json (-AssetHeader)");
        if (release.Manifest.Shared is not null)
            capabilities.Require(Capability.SharedState, "state folders that versions share (-SharedState)");
        if (release.Manifest.Hooks.Repair is not null)
            capabilities.Require(Capability.WriteJournal, "'hooks.repair' in release.json");
        if (release.Manifest.Hooks.Follow is not null)
            capabilities.Require(Capability.FollowHook, "'hooks.follow' in release.json");
        if (release.Manifest.HostPorts.Count > 0)
            capabilities.Require(Capability.ReleaseHostPorts, "'hostPorts' in release.json");
        if (release.Manifest.LoopbackClients)
            capabilities.Require(Capability.ReleaseLoopbackClients, "'loopbackClients' in release.json");
        if (release.Manifest.Clustered)
            capabilities.Require(Capability.ReleaseClustered, "'clustered' in release.json");
    }

    private async Task UploadEachAsync(
        VmNode node,
        IReadOnlyList<ReleaseFileSource> files,
        Action<long> progress,
        CancellationToken cancellation
    )
    {
        long done = 0;
        foreach (ReleaseFileSource file in files)
        {
            using FilesContent content = new([file], sent => progress(done + sent)) { HasDigests = false };
            await node
                .Client.UploadFileAsync(
                    release.Manifest.Application,
                    release.Manifest.Version,
                    file.Sha256,
                    content,
                    cancellation
                )
                .ConfigureAwait(false);
            done += file.Length;
        }
    }
}

using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>The files that an installation replaces or deletes when it restarts the daemon.</summary>
/// <param name="Staged">The files to replace. The new content of each is in <c>PATH.new</c>.</param>
/// <param name="Obsolete">The files to delete.</param>
internal sealed record FileChanges(IReadOnlyList<string> Staged, IReadOnlyList<string> Obsolete);

/// <summary>The daemon, the gateway and the systemd unit that a node is to run.</summary>
internal interface INodePrograms
{
    /// <summary>The SHA-256 of the daemon's file.</summary>
    string DaemonSha256 { get; }

    /// <summary>Whether the node has them already.</summary>
    bool AreInPlace { get; }

    /// <summary>Puts what differs beside its target.</summary>
    /// <exception cref="NodeException">It failed; the files that were there are untouched.</exception>
    Task<FileChanges> StageAsync(Action<string> report, CancellationToken cancellation);
}

/// <summary>Programs that are copied from this machine.</summary>
internal sealed class CopiedPrograms(
    DaemonFiles files,
    NodeLayout layout,
    NodeFacts facts,
    RemoteScript script,
    DaemonService service
) : INodePrograms
{
    // A link would change with the package, and break with its removal.
    private bool HasDaemon => facts.DaemonSha256 == files.Daemon.Sha256 && !facts.IsLinkedToPackage;

    private bool HasGateway => files.Gateway is null || facts.GatewaySha256 == files.Gateway.Sha256;

    /// <inheritdoc/>
    public string DaemonSha256 => files.Daemon.Sha256;

    /// <inheritdoc/>
    public bool AreInPlace => HasDaemon && HasGateway;

    /// <inheritdoc/>
    public async Task<FileChanges> StageAsync(Action<string> report, CancellationToken cancellation)
    {
        List<string> staged = [];
        if (!HasGateway)
        {
            report("Copying the gateway");
            await files.Gateway!.SendAsync(script, "the gateway", layout.GatewayPath, cancellation).ConfigureAwait(false);
            staged.Add(layout.GatewayPath);
        }
        if (!HasDaemon)
        {
            report("Copying the daemon");
            await files.Daemon.SendAsync(script, "the daemon", layout.DaemonPath, cancellation).ConfigureAwait(false);
            staged.Add(layout.DaemonPath);
        }
        if (facts.HasSystemd)
            staged.AddRange(await service.StageUnitsAsync(cancellation).ConfigureAwait(false));
        return new FileChanges(staged, []);
    }
}

/// <summary>The programs and the unit of the Debian package, which only dpkg changes. Cmdlets reach the daemon through a link at
/// its usual path.</summary>
internal sealed class PackagedPrograms(NodeLayout layout, NodeFacts facts, RemoteScript script) : INodePrograms
{
    /// <summary>The package's daemon.</summary>
    public const string DaemonPath = "/usr/bin/vmproxy";

    /// <summary>The package's systemd unit.</summary>
    public const string UnitPath = "/lib/systemd/system/vmproxy.service";

    /// <inheritdoc/>
    public string DaemonSha256 => facts.PackageSha256;

    /// <inheritdoc/>
    public bool AreInPlace => Obsolete.Length == 0 && (facts.IsLinkedToPackage || facts.DaemonSha256.Length == 0);

    // What an earlier installation copied. Its unit would override the package's.
    private string[] Obsolete =>
        [
            .. facts.GatewaySha256.Length > 0 ? [layout.GatewayPath] : Array.Empty<string>(),
            .. facts.HasCopiedUnit ? [layout.UnitPath, layout.GuestsUnitPath] : Array.Empty<string>(),
        ];

    /// <summary>Makes the link on a node that has no daemon at the usual path. systemctl may have started the daemon.</summary>
    public async Task LinkAsync(CancellationToken cancellation)
    {
        if (facts.DaemonSha256.Length == 0)
            await LinkAsync(layout.DaemonPath, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<FileChanges> StageAsync(Action<string> report, CancellationToken cancellation)
    {
        if (facts.IsLinkedToPackage || facts.DaemonSha256.Length == 0)
            return new FileChanges([], Obsolete);
        report("Switching to the package's daemon");
        await LinkAsync(layout.DaemonPath + ".new", cancellation).ConfigureAwait(false);
        return new FileChanges([layout.DaemonPath], Obsolete);
    }

    private Task<string> LinkAsync(string path, CancellationToken cancellation) =>
        script.RunAsync(
            "linking to the package's daemon",
            $"{script.Sudo}mkdir -p \"$(dirname {ShellText.Quote(path)})\"; "
                + $"{script.Sudo}ln -sfn {ShellText.Join(DaemonPath, path)}",
            cancellation
        );
}

using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Units;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Decides whether an import or export restarts a server, or replaces it with a replica.</summary>
/// <param name="Service">The server as the host runs it.</param>
/// <param name="Server">What runs now.</param>
/// <param name="Config">The host's configuration.</param>
/// <param name="IsAlone">Whether it has no Sentinel, and no sibling on the host.</param>
internal sealed partial record HandoverMethod(Service Service, ServerFacts Server, HostConfig Config, bool IsAlone)
{
    // Below this, a restart is as quick, and needs no second copy in memory.
    private const double LeastSeconds = 0.5;

    // The replica, and the pages that clients change while the primary's child process sends its snapshot.
    private const int MemoryFactor = 2;

    /// <summary>False if the node is too old, or if REDIS_COPY rules replication out.</summary>
    public bool IsAllowed { get; init; } = true;

    public long AvailableMemory { get; init; } = long.MaxValue;

    /// <summary>Whether the data folder is the service's own, and can be renamed.</summary>
    public bool CanRenameData { get; init; } = true;

    /// <summary>Those of the host's unit, also while a stand-in replaces them.</summary>
    public UnitDirective[] Directives { get; init; } = [];

    public bool IsConfinedBySelinux { get; init; }

    public bool Replicates => IsLarge && Obstacle is null;

    /// <summary>Null if the pause is short.</summary>
    public int? RestartSeconds => IsLarge && !Replicates ? (int)Math.Ceiling(Server.Info.RestartSeconds) : null;

    private bool IsLarge => Server.Info.RestartSeconds >= LeastSeconds;

    private string? Obstacle =>
        Array
            .Find<(bool Applies, string Reason)>(
                [
                    (!IsAllowed, "REDIS_COPY is 'logical', or the node cannot start a replica"),
                    (Service.Unit is null, "it has no systemd unit"),
                    (!IsAlone || Server.IsCluster, "it has a Sentinel, or is part of a Cluster"),
                    (!Server.Info.IsPrimary || Server.Info.Has("connected_slaves"), "it is replicated"),
                    (Service.Socket is not null || Server["unixsocket"] != "", "it has a Unix socket"),
                    (Server["tls-port"] is not ("" or "0"), "it has a TLS port"),
                    (RestartOnCopy.FindObstacles(Config) is not [], "rename-command hides a command of replication"),
                    (HasOtherFilesInData, "its configuration, users or log are in its data folder"),
                    (!CanRenameData, "its data folder is a mount point, or belongs to another user"),
                    (UnitDirective.Assigned(Directives).Any(NeedsPort), "its unit has its own commands"),
                    (IsConfinedBySelinux, "SELinux is enforcing"),
                    (
                        AvailableMemory < Server.Info.Number("used_memory") * MemoryFactor,
                        "the host lacks the memory for a second copy"
                    ),
                ],
                each => each.Applies
            )
            .Reason;

    private bool HasOtherFilesInData =>
        new[] { Service.Config, Config.PathOf("aclfile", Service.Data), Config.PathOf("logfile", Service.Data) }.Any(file =>
            file?.IsBelow(Service.Data) == true
        );

    /// <summary>Adds the facts of the host, unless they cannot matter.</summary>
    public HandoverMethod Observe(Hook hook)
    {
        if (!IsLarge || Service.Unit is not string unit)
            return this;
        return this with
        {
            IsAllowed = hook["VM_REPLICATED_HANDOVERS"] is not null && Variables.Copy.Text(hook) != "logical",
            AvailableMemory = Host.AvailableMemory,
            CanRenameData = Host.MountOf(Service.Data) != Service.Data && HostFiles.IsOwn(Service.Data),
            Directives = [.. ServiceSettings.ReadDirectives(unit)],
            IsConfinedBySelinux = Host.EnforcesSelinux,
        };
    }

    /// <summary>A port below those of outgoing connections; null for a restart.</summary>
    public int? FindSparePort() =>
        Replicates ? Enumerable.Range(16379, 10_000).Except(Listener.All().Select(each => each.Port)).First() : null;

    /// <summary>Adds the method to the plan of an import or export.</summary>
    public HostPlan AddTo(HostPlan plan) =>
        Replicates
            ? plan.With([Finding.Note("A replica takes the server's place and data folder, so there is no restart.")])
            : plan.WithRestart(RestartSeconds, Obstacle);

    // Such a command would reach the wrong server, or keep the replica from the spare port.
    private static bool NeedsPort(UnitDirective directive) =>
        directive.Name == "ExecStart"
            ? AddressOption().IsMatch(directive.Value)
            : directive.Name is "ExecStartPost" or "ExecStop" or "ExecStopPost" && !SignalCommand().IsMatch(directive.Value);

    [GeneratedRegex(@"--(port|bind|dir|unixsocket)\b")]
    private static partial Regex AddressOption();

    [GeneratedRegex("^[-+]*((/usr)?/bin/)?kill ")]
    private static partial Regex SignalCommand();
}

using System.Net;
using System.Net.NetworkInformation;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Stops and starts the host's service of an import or export, by its unit or by the operator's commands.</summary>
internal sealed class HostService(
    IPAddress address,
    HostShell shell,
    SystemdUnits units,
    ServiceWatch watch,
    ReleaseStore store,
    FolderGrants folders,
    TimeProvider clock
)
{
    private static readonly TimeSpan UnitCheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The ports at which a release's clients connect, and so those of its service on the host.</summary>
    public static IReadOnlyList<string> PortsOf(ReleaseManifest release) => [.. release.Ports, .. release.Gateway?.Ports ?? []];

    /// <summary>The host's program that listens on one of the ports; null for none.</summary>
    public string? FindListener(IEnumerable<string> ports) => FindHolder(ports)?.Program;

    /// <summary>The addresses and ports at which a plan's service accepts TCP connections.</summary>
    public string[] FindListeners(HostPlan plan) =>
        [
            .. from port in plan.Ports ?? []
            from name in ProcessSockets.ListenersOf(FindHolder(port)?.Process ?? 0)
            where name.Port == ManagedPort.Parse(port).Port
            select name.ToString(),
        ];

    /// <summary>The process that listens on the first of the ports; null for none.</summary>
    public int? FindServer(IEnumerable<string> ports) => FindHolder(ports.Take(1))?.Process;

    /// <summary>Who listens on a port of a host with systemd; null if nobody does.</summary>
    public async Task<PortOwner?> FindOwnerAsync(string application, string port, CancellationToken cancellation) =>
        FindHolder(port) is { } holder
            ? new(port, holder.Program, await units.FindOwnerAsync(application, port, holder.Process, cancellation))
            : null;

    /// <summary>The service's open TCP connections, and those to some of its Unix sockets.</summary>
    public IReadOnlySet<string> Connections(ReleaseKey key, IEnumerable<string> sockets)
    {
        int[] ports = TcpPortsOf(key);
        return IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpConnections()
            .Where(open => open.State is TcpState.Established or TcpState.SynReceived && ports.Contains(open.LocalEndPoint.Port))
            .Select(open => open.RemoteEndPoint.ToString())
            .Concat(HostSockets.FindUnixConnections([.. sockets.Select(path => Path.GetFileName(path))]))
            .ToHashSet();
    }

    public Task BlockAsync(HandoverRecord record, CancellationToken cancellation) =>
        InTurnAsync(record.Plan.Units(), unit =>
            units.BlockAsync(
                record.Info.Application,
                unit,
                isTrial: record.Info is { Kind: HandoverKind.Export, State: HandoverStatus.Running },
                cancellation
            )
        );

    public Task UnblockAsync(HandoverRecord record, CancellationToken cancellation) =>
        InTurnAsync(record.Plan.Units(), unit => units.UnblockAsync(record.Info.Application, unit, cancellation));

    /// <summary>Whether the service runs, once earlier commands have ended.</summary>
    public async Task<bool> RunsAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await WatchAsync(record, "an earlier command", shell.RunAsync(record.Info.Application, ["true"], cancellation));
        return IsUp(record.Key);
    }

    /// <summary>Stops the service, and waits until no process of the host has its ports or its data.</summary>
    /// <param name="record">The handover.</param>
    /// <param name="mayBeStopped">Whether its start may have failed, so that there is nothing to stop or it hangs.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="RefusalException">It is still running.</exception>
    public async Task StopAsync(HandoverRecord record, bool mayBeStopped, CancellationToken cancellation)
    {
        try
        {
            await WatchAsync(
                record,
                "the stop",
                record.Plan.Unit is not null
                    ? InTurnAsync(record.Plan.Units().Reverse(), unit =>
                        mayBeStopped
                            ? units.AbortAsync(record.Info.Application, unit, TimeoutOf(record), cancellation)
                            : units.StopAsync(record.Info.Application, unit, cancellation)
                    )
                    : shell.RunDetachedAsync(record.Info.Application, record.Plan.Stop!, timeout: null, cancellation)
            );
        }
        catch (RefusalException) when (mayBeStopped)
        {
            // The wait below decides.
        }
        string? user = null;
        Func<Task<bool>> isStopped = () => Task.FromResult((user = FindUser(record.Key)) is null);
        if (!await Polling.TryWaitAsync(isStopped, TimeoutOf(record), clock, cancellation))
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"After the stop of {record.Plan.DescribeService()}, its port or its data is still in use: {user}."
            );
    }

    /// <summary>Starts the unit of a replica, which does not have the service's port yet.</summary>
    public Task StartReplicaAsync(HandoverRecord record, CancellationToken cancellation) =>
        units.StartAsync(record.Info.Application, record.Plan.Unit!, TimeoutOf(record), cancellation);

    /// <summary>Stops the unit of a replica at once. It has had no client, and clients would wait while it saves.</summary>
    public Task KillReplicaAsync(HandoverRecord record, CancellationToken cancellation) =>
        units.KillAsync(record.Info.Application, record.Plan.Unit!, cancellation);

    /// <summary>Starts the service unless it runs, and waits until it accepts clients.</summary>
    /// <exception cref="RefusalException">It does not.</exception>
    public async Task StartAsync(HandoverRecord record, CancellationToken cancellation)
    {
        (string application, HostPlan plan) = (record.Info.Application, record.Plan);
        TimeSpan timeout = TimeoutOf(record);
        if (plan.Unit is not null)
            await WatchAsync(
                record,
                "the start",
                InTurnAsync(plan.Units(), unit => units.StartAsync(application, unit, timeout, cancellation))
            );
        else if (!IsUp(record.Key))
            await WatchAsync(record, "the start", shell.RunDetachedAsync(application, plan.Start!, timeout, cancellation));
        string? obstacle = null;
        if (
            !await Polling.TryWaitAsync(
                async () => (obstacle = await FindObstacleAsync(record, cancellation)) is null,
                timeout,
                clock,
                cancellation
            )
        )
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"{timeout.TotalSeconds:0} s after the start of {plan.DescribeService()}, it accepts no clients: {obstacle}",
                "See its log on the host. If it starts slowly, use -TimeoutSec."
            );
    }

    /// <summary>Likewise, but trusts a recipe's check as soon as it passes. Debian's PostgreSQL unit reports two seconds later.
    /// Call <see cref="StartAsync"/> once the clients are released.</summary>
    /// <exception cref="RefusalException">It accepts no clients.</exception>
    public async Task StartEarlyAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (record.Plan is { Unit: { } unit, Ready: [_, ..], FurtherUnits: null or [] })
        {
            long began = clock.GetTimestamp();
            await units.BeginStartAsync(record.Info.Application, unit, cancellation);
            do
            {
                if (await Polling.TryWaitAsync(IsReadyAsync, UnitCheckInterval, clock, cancellation))
                    return;
            } while (
                clock.GetElapsedTime(began) < TimeoutOf(record) / 2
                && (await units.ReadAsync(record.Info.Application, unit, cancellation))["Job"] is not ""
            );
        }
        await StartAsync(record, cancellation);

        async Task<bool> IsReadyAsync() => await FindObstacleAsync(record, cancellation) is null;
    }

    private static async Task InTurnAsync(IEnumerable<string> names, Func<string, Task> step)
    {
        foreach (string name in names)
            await step(name);
    }

    private Task WatchAsync(HandoverRecord record, string what, Task command)
    {
        // The operator's command may ask systemd to stop the listener.
        IEnumerable<string?> own =
            record.Plan.Unit is null && HostShell.HasSystemd
                ? PortsOf(record.Key).Select(port => FindHolder(port) is { } holder ? UnitStatus.ServiceOf(holder.Process) : null)
                : record.Plan.Units();
        return watch.WaitAsync(record, [.. own.OfType<string>()], TcpPortsOf(record.Key), what, command);
    }

    private (ManagedPort Port, string Program, int Process)? FindHolder(params IEnumerable<string> ports) =>
        HostSockets.FindHolder(ports.Select(ManagedPort.Parse).ToHashSet(), address);

    private int[] TcpPortsOf(ReleaseKey key) =>
        [.. PortsOf(key).Select(ManagedPort.Parse).Where(p => p.Protocol == TransportProtocol.Tcp).Select(p => p.Port)];

    private TimeSpan TimeoutOf(HandoverRecord record) => HandoverGuest.TimeoutOf(record, store.Require(record.Key));

    private IReadOnlyList<string> PortsOf(ReleaseKey key) => PortsOf(store.Require(key).Manifest);

    private string? FindUser(ReleaseKey key) => FindListener(PortsOf(key)) ?? folders.FindHostUser(key);

    // Another program, such as an editor, may have a file in the data folder.
    private bool IsUp(ReleaseKey key) =>
        (PortsOf(key) is [_, ..] ports ? FindListener(ports) : folders.FindHostUser(key)) is not null;

    private async Task<string?> FindObstacleAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (PortsOf(record.Key) is [_, ..] ports && FindListener(ports) is null)
            return $"nothing listens on {string.Join(", ", ports)}.";
        try
        {
            if (record.Plan.Ready is [_, ..] ready)
                await shell.RunAsync(record.Info.Application, ready, cancellation);
            return null;
        }
        catch (RefusalException error)
        {
            return error.Message;
        }
    }
}

using System.Net;
using System.Net.NetworkInformation;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Networking;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Stops and starts the host's service of an import or export, by its unit or by the operator's commands.</summary>
internal sealed class HostService(
    IPAddress address,
    HostShell shell,
    SystemdUnits units,
    ReleaseStore store,
    FolderGrants folders,
    TimeProvider clock
)
{
    private static readonly Backoff Polling = new(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100));

    /// <summary>The host's program that listens on one of the ports; null for none.</summary>
    public string? FindListener(IEnumerable<string> ports) =>
        HostSockets.FindHolder(ports.Select(ManagedPort.Parse).ToHashSet(), address)?.Program;

    /// <summary>The service's open TCP connections.</summary>
    public IReadOnlySet<IPEndPoint> Connections(ReleaseKey key)
    {
        int[] ports =
        [
            .. PortsOf(key).Select(ManagedPort.Parse).Where(p => p.Protocol == TransportProtocol.Tcp).Select(p => p.Port),
        ];
        return IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpConnections()
            .Where(open => open.State is TcpState.Established or TcpState.SynReceived && ports.Contains(open.LocalEndPoint.Port))
            .Select(open => open.RemoteEndPoint)
            .ToHashSet();
    }

    /// <summary>Waits until a condition holds, and returns false if the timeout expires first.</summary>
    public Task<bool> TryWaitAsync(Func<Task<bool>> condition, TimeSpan timeout, CancellationToken cancellation) =>
        Deadline.TryWaitAsync(
            async token =>
            {
                for (int attempt = 1; !await condition(); attempt++)
                    await Task.Delay(Polling.After(attempt), clock, token);
            },
            timeout,
            clock,
            cancellation
        );

    public Task BlockAsync(HandoverRecord record, CancellationToken cancellation) =>
        record.Plan.Unit is { } unit ? units.BlockAsync(record.Info.Application, unit, cancellation) : Task.CompletedTask;

    public Task UnblockAsync(HandoverRecord record, CancellationToken cancellation) =>
        record.Plan.Unit is { } unit ? units.UnblockAsync(record.Info.Application, unit, cancellation) : Task.CompletedTask;

    /// <summary>Whether the service runs, once earlier commands have ended.</summary>
    public async Task<bool> RunsAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await shell.RunAsync(record.Info.Application, ["true"], cancellation);
        return IsUp(record.Key);
    }

    /// <summary>Stops the service, and waits until no process of the host has its ports or its data.</summary>
    /// <param name="record">The handover.</param>
    /// <param name="mayBeStopped">Whether a stop command that fails may have found nothing to stop.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="RefusalException">It is still running.</exception>
    public async Task StopAsync(HandoverRecord record, bool mayBeStopped, CancellationToken cancellation)
    {
        try
        {
            await (
                record.Plan.Unit is { } unit
                    ? units.StopAsync(record.Info.Application, unit, cancellation)
                    : shell.RunAsync(record.Info.Application, record.Plan.Stop!, cancellation)
            );
        }
        catch (RefusalException) when (mayBeStopped)
        {
            // The wait below decides.
        }
        string? user = null;
        if (!await TryWaitAsync(() => Task.FromResult((user = FindUser(record.Key)) is null), TimeoutOf(record), cancellation))
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"After the stop of {record.Plan.DescribeService()}, {user} still has its port or its data."
            );
    }

    /// <summary>Starts the service unless it runs, and waits until it accepts clients.</summary>
    /// <exception cref="RefusalException">It does not.</exception>
    public async Task StartAsync(HandoverRecord record, CancellationToken cancellation)
    {
        (string application, HostPlan plan) = (record.Info.Application, record.Plan);
        TimeSpan timeout = TimeoutOf(record);
        if (plan.Unit is { } unit)
            await units.StartAsync(application, unit, timeout, cancellation);
        else if (!IsUp(record.Key))
            await shell.RunAsync(application, plan.Start!, timeout, isScoped: true, cancellation);
        string? obstacle = null;
        if (
            !await TryWaitAsync(
                async () => (obstacle = await FindObstacleAsync(record, cancellation)) is null,
                timeout,
                cancellation
            )
        )
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"{timeout.TotalSeconds:0} s after the start of {plan.DescribeService()}, it accepts no clients: {obstacle}",
                "See its log on the host. If it starts slowly, use -TimeoutSec."
            );
    }

    private TimeSpan TimeoutOf(HandoverRecord record) => HandoverGuest.TimeoutOf(record, store.Require(record.Key));

    private IReadOnlyList<string> PortsOf(ReleaseKey key) => store.Require(key).Manifest.Ports;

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

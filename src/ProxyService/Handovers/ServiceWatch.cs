using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Waits for a command of the host's service, lets it reach the held ports, and reports a long wait.</summary>
/// <remarks>nft could match a unit's control group only on recent kernels, and only once the unit has started. So the connections
/// are found in /proc, and pass when they repeat their SYN after a second.</remarks>
internal sealed class ServiceWatch(HostShell shell, HandoverTable table, ToolRunner tools, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400),
        Long = TimeSpan.FromSeconds(15);

    /// <summary>Lets a connection between two local ports pass the hold at once, for the next seconds.</summary>
    public Task AdmitAsync(int from, int to) => tools.Nft.RunAsync(HoldScript.Admit([(from, to)]));

    /// <param name="record">The handover.</param>
    /// <param name="units">The service's units.</param>
    /// <param name="ports">The service's TCP ports.</param>
    /// <param name="what">The command, in "Waiting for WHAT of the service".</param>
    /// <param name="command">It has been started.</param>
    public async Task WaitAsync(HandoverRecord record, string[] units, int[] ports, string what, Task command)
    {
        string application = record.Info.Application;
        string waiting = $"Waiting for {what} of {record.Plan.DescribeService()}.";
        long began = clock.GetTimestamp();
        while (await Task.WhenAny(command, Task.Delay(Interval, clock)) != command)
        {
            // Without the table of held ports, this fails, and nothing waits.
            if (HostSockets.FindConnecting(ports, IsOwn) is [_, ..] own)
                _ = await tools.Nft.RunAsync(HoldScript.Admit(own));
            if (clock.GetElapsedTime(began) > Long)
                table.Show(application, info => info with { Obstacle = info.Obstacle ?? waiting });
        }
        table.Show(application, info => info.Obstacle == waiting ? info with { Obstacle = null } : info);
        await command;

        bool IsOwn(int process) => units.Contains(UnitStatus.ServiceOf(process)) || shell.IsRunning(application, process);
    }
}

using System.Threading.Channels;
using VersionManager.Contracts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Updates imported services' data paths, units and address filters: at startup, and after each change of versions,
/// guests or handovers.</summary>
internal sealed class ImportKeeper(
    DataPaths paths,
    StandInUnits units,
    UnitComparison comparison,
    AddressFilters filters,
    ServiceCommands commands,
    StoppedServices stopped,
    HandoverTable table,
    VersionTable versions,
    IGuestHost guests,
    InstallProbation probation,
    TimeProvider clock,
    ILogger<ImportKeeper> log
) : SupervisedLoop(clock)
{
    // The operator may have removed an obstacle.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30),
        JobInterval = TimeSpan.FromMilliseconds(500);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );

    /// <summary>Metrics of earlier releases have this label, and dashboards may select it.</summary>
    public override string Name => "DataLinkKeeper";

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        versions.Changed += Wake;
        guests.Changed += Wake;
        commands.UnitDiffers += Wake;
        table.Ended += _ => Wake();
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        bool isOnProbation = probation.IsRunning;
        TimeSpan interval = isOnProbation ? JobInterval : Interval;
        // While a unit is stopped, an operator may be restoring into its data path.
        foreach (ImportOrigin origin in table.Origins.Where(origin => !stopped.Contains(origin.Application)))
            paths.Maintain(origin.Application);
        await filters.ApplyAsync(stoppingToken);
        // Asking systemd would lengthen a pause, and a daemon before 0.6.0 could not give a unit back.
        foreach (ImportOrigin origin in table.Origins.Where(origin => !isOnProbation && IsIdle(origin.Application)))
        {
            if (!await units.ApplyAsync(origin.Application, origin.Plan, stoppingToken))
                interval = JobInterval;
            await FollowFilterAsync(origin, stoppingToken);
        }
        if (table.Origins.Count > 0)
            await Deadline.TryWaitAsync(token => _changes.Reader.ReadAsync(token).AsTask(), interval, Clock, stoppingToken);
        else
            await _changes.Reader.ReadAsync(stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow) =>
        TrafficLog.Crashed(log, "an imported service", exception);

    private async Task FollowFilterAsync(ImportOrigin origin, CancellationToken cancellation)
    {
        try
        {
            await comparison.FollowFilterAsync(origin, cancellation);
        }
        catch (RefusalException)
        {
            // The node warns that systemctl fails, and the stored filter still applies.
        }
        if (table.OriginOf(origin.Application)?.Plan.Confinement?.Addresses != origin.Plan.Confinement?.Addresses)
            Wake();
    }

    private bool IsIdle(string application) =>
        versions.View.TrafficOf(application) is { Pending: null, Handover: null } and not { Last.NeedsCleanup: true };

    private void Wake() => _changes.Writer.TryWrite(true);
}

using System.Threading.Channels;
using VersionManager.Contracts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Reconciling;

/// <summary>Applies the <see cref="DataLinks"/> at startup, and after each change of versions, guests or handovers.</summary>
internal sealed class DataLinkKeeper(
    DataLinks links,
    IImports imports,
    VersionTable versions,
    IGuestHost guests,
    TimeProvider clock,
    ILogger<DataLinkKeeper> log
) : SupervisedLoop(clock)
{
    // The operator may have removed an obstacle, or a package's script a link.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        versions.Changed += Wake;
        guests.Changed += Wake;
        imports.Ended += _ => Wake();
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        foreach (ImportedData data in imports.Imported)
            links.Apply(data.Key.Application);
        if (imports.Imported.Any())
            await Deadline.TryWaitAsync(token => _changes.Reader.ReadAsync(token).AsTask(), Interval, Clock, stoppingToken);
        else
            await _changes.Reader.ReadAsync(stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow) => TrafficLog.Crashed(log, "a data folder", exception);

    private void Wake() => _changes.Writer.TryWrite(true);
}

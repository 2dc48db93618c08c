using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Peers;
using VersionManager.Hosting;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Agreements;

/// <summary>
/// Agrees with the other nodes on the version that reads prefer: the highest that has every write of every node. Until a newer
/// one has, it is behind, and reads ask the older one first (docs/reference/gateway-fan-out.md).
/// </summary>
internal sealed class ReadAgreement(
    IPAddress own,
    VersionTable versions,
    FleetWrites fleet,
    MarkExchange exchange,
    PublishedRoutes routes,
    IGateways gateways,
    ReleaseStore store,
    MigrationRunner migrations,
    MigrationSources sources,
    IDataPath path,
    TimeProvider clock,
    ILogger<ReadAgreement> log
) : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        // Of a large fleet, each node is asked more rarely.
        IntervalOfANode = TimeSpan.FromMilliseconds(20),
        Pause = TimeSpan.FromSeconds(10);

    private readonly BackgroundTasks _tasks = new();
    private readonly HashSet<string> _underWay = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Application, IPAddress Node), Version> _told = [];
    private readonly ConcurrentDictionary<ReleaseKey, DateTimeOffset> _after = new();
    private ITimer? _timer;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        routes.Changed += Look;
        // Also finds nodes that became known meanwhile.
        _timer = clock.CreateTimer(_ => Look(), null, Pause, Pause);
        Look();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        routes.Changed -= Look;
        await DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_timer is not null)
            await _timer.DisposeAsync();
        await _tasks.DisposeAsync();
    }

    private IEnumerable<IPAddress> Known =>
        path.Peers()
            .Where(peer => peer.State is PeerState.Node or PeerState.Down && !peer.Address.Equals(own))
            .Select(peer => peer.Address);

    private void Look()
    {
        foreach (string application in routes.All.Keys)
        {
            lock (_underWay)
            {
                if (!IsOpen(application) || !_underWay.Add(application))
                    continue;
            }
            _tasks.Run(token => RunAsync(application, token), error => AgreementLog.Postponed(log, application, error.Message));
        }
    }

    /// <summary>The lowest version that clients reach here and that is not agreed yet; null for none.</summary>
    private ReleaseKey? Next(string application)
    {
        Version? agreed = versions.View.TrafficOf(application).ReadWatermark,
            next = Served(application).Where(version => version > agreed).Min();
        return next is null ? null : new ReleaseKey(application, next);
    }

    private IEnumerable<Version> Served(string application)
    {
        VersionView view = versions.View;
        return routes
            .Of(application)
            .Versions.Select(route => route.Version)
            .Where(version => new ReleaseKey(application, version) is var key && view.Serves(key) && !view.IsClosed(key));
    }

    private bool IsOpen(string application) =>
        versions.View.TrafficOf(application).ReplicatesWrites && (Next(application) is not null || Untold(application).Any());

    /// <summary>The nodes that must hear what this node writes to: it may be less than they have agreed on.</summary>
    private IEnumerable<IPAddress> Untold(string application)
    {
        Version written = fleet.Written(application);
        if (routes.Of(application).Versions.Count == 0)
            return [];
        lock (_told)
        {
            return [.. Known.Where(node => _told.GetValueOrDefault((application, node)) is not { } told || told > written)];
        }
    }

    private async Task RunAsync(string application, CancellationToken cancellation)
    {
        string? reason = null;
        while (true)
        {
            lock (_underWay)
            {
                if (!IsOpen(application))
                {
                    _underWay.Remove(application);
                    return;
                }
            }
            try
            {
                await TellAsync(application, cancellation);
                if (Next(application) is { } key)
                    await UntilTakenBackAsync(key, token => AgreeAsync(key, token), cancellation);
            }
#pragma warning disable CA1031 // After any failure, such as that of a migration, the nodes may still agree later.
            catch (Exception error) when (!cancellation.IsCancellationRequested)
#pragma warning restore CA1031
            {
                if (error.Message != reason)
                    AgreementLog.Postponed(log, application, error.Message);
                reason = error.Message;
                await Task.Delay(Pause, clock, cancellation);
            }
        }
    }

    private async Task TellAsync(string application, CancellationToken cancellation)
    {
        Version written = fleet.Written(application);
        IPAddress[] untold = [.. Untold(application)];
        await exchange.ExchangeAsync(untold, application, cancellation);
        lock (_told)
        {
            // One that did not answer asks itself when it is back.
            foreach (IPAddress node in untold)
                _told[(application, node)] = written;
        }
    }

    // A node that returns with an older version takes an agreement back: then all begin again with the version after that one.
    private async Task UntilTakenBackAsync(ReleaseKey key, Func<CancellationToken, Task> run, CancellationToken cancellation)
    {
        Version? before = versions.View.TrafficOf(key.Application).ReadWatermark;
        await versions.RunWhileAsync(
            view =>
                view.Serves(key)
                && !view.IsClosed(key)
                && !view.NeedsCutover(key)
                && view.TrafficOf(key.Application) is { ReplicatesWrites: true } traffic
                && !(traffic.ReadWatermark < before),
            run,
            cancellation
        );
    }

    private async Task AgreeAsync(ReleaseKey key, CancellationToken cancellation)
    {
        await gateways.WaitUntilUsedAsync(key, cancellation);
        await WaitForAllAsync(key, node => node.Written, cancellation);
        // An upgrade's own migration comes first; an operator may have to start it.
        await versions.WaitAsync(view => view.TrafficOf(key.Application).Active >= key.Version, cancellation);
        // What other nodes wrote to the older version alone may be here, and newer than that migration.
        if (
            fleet.NodesOf(key.Application).Any()
            && store.Find(key)?.Manifest is { Hooks.Migrate: not null } manifest
            && !manifest.MigratesOnce()
            && await sources.FindAsync(key, cancellation) is { } from
        )
        {
            // After a failure, an operator starts the migration again, and not this.
            DateTimeOffset after = _after.GetOrAdd(key, migrations.AfterAll);
            await migrations.RunAfterAsync(key, from, after, cancellation);
            _after.TryRemove(key, out _);
        }
        fleet.SetComplete(key);
        await WaitForAllAsync(key, node => node.Complete, cancellation);
        // Other nodes are told that this one reads from the agreed version only once its gateway does.
        fleet.SetRead(key.Application, fleet.Read(key.Application));
        versions.Apply(key.Application, new TrafficEvent.FleetCaughtUp(key.Version));
        await gateways.WaitUntilUsedAsync(key, cancellation);
        fleet.SetRead(key.Application, key.Version);
        AgreementLog.Agreed(log, key.Application, key.Version);
    }

    // Whichever version this node seeks agreement on: others may seek it on a higher one, and wait for this node.
    private async Task NoteWrittenAsync(string application, CancellationToken cancellation)
    {
        if (Served(application).Max() is not { } newest)
            return;
        var written = new ReleaseKey(application, newest);
        await gateways.WaitUntilUsedAsync(written, cancellation);
        fleet.SetWritten(written);
    }

    /// <summary>Returns when every known node that runs the application says so. A node that cannot be asked counts with what it
    /// said last: its clients may still write.</summary>
    private async Task WaitForAllAsync(ReleaseKey key, Func<NodeWrites, ulong> said, CancellationToken cancellation)
    {
        const int attempts = 3;
        ulong code = VersionCode.Encode(key.Version);
        var silent = new Dictionary<IPAddress, int>();
        bool isLogged = false;
        while (true)
        {
            await NoteWrittenAsync(key.Application, cancellation);
            IPAddress[] open = Open();
            await exchange.ExchangeAsync(open, key.Application, cancellation);
            foreach (IPAddress node in open.Where(node => fleet.Find(key.Application, node) is null or { IsHearsay: true }))
            {
                silent[node] = silent.GetValueOrDefault(node) + 1;
                // It says what it writes to when it is back.
                if (silent[node] == attempts)
                    fleet.Left(node, key.Application);
            }
            open = Open();
            if (open.Length == 0)
                return;
            if (!isLogged)
                AgreementLog.Waiting(log, key.Application, key.Version, open.Length, open[0].ToString());
            isLogged = true;
            await Task.Delay(Interval + (open.Length * IntervalOfANode), clock, cancellation);
        }

        // The nodes that have not said so, or nothing yet.
        IPAddress[] Open() =>
            [
                .. Known
                    .Concat(fleet.Named(key.Application))
                    .Distinct()
                    .Where(node =>
                        !node.Equals(own)
                        && (fleet.Find(key.Application, node) is not { IsHearsay: false } writes || said(writes) < code)
                    ),
            ];
    }
}

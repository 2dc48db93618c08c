using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>
/// The control plane of offload: agrees with peers on version ports, keeps the kernel's maps accordingly, and takes them back
/// when a peer falls silent. It never touches a message.
/// </summary>
internal sealed class OffloadPlane : IDisposable
{
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(10);
    private const int RenewPeerPortsEvery = 30,
        SweepStreamsEvery = 6;

    private readonly RouterContext _context;
    private readonly NodeRules _rules;
    private readonly FlowCacheKeeper _cached;
    private readonly OwnOffers _offers;
    private readonly SessionRules _kernel;

    /// <param name="context">What the loops share.</param>
    /// <param name="rules">The node's rules.</param>
    /// <param name="render">Applies the elements and the given changes to the kernel, in one transaction.</param>
    public OffloadPlane(
        RouterContext context,
        NodeRules rules,
        Func<IReadOnlyCollection<RuleChange>, CancellationToken, Task> render
    )
    {
        (_context, _rules) = (context, rules);
        var log = new OffloadLog(context.Options.Loggers.CreateLogger<OffloadPlane>());
        _offers = new OwnOffers(context, log);
        _cached = new FlowCacheKeeper(context.Options, log);
        var dump = new SharedFlowDump(TrackedFlows.Read, context.Options.Time);
        var datagrams = new TrackedDatagrams(context, rules, dump, _cached.Forget);
        var stale = new StaleDatagrams(context, rules, dump, _cached.Forget);
        _kernel = new SessionRules(context, rules, render, datagrams, stale, log);
        Sessions = new OffloadSessions(context, _offers, _kernel, log);
        Usage = new OffloadUsage(context, rules, _cached, log, Sessions);
    }

    /// <summary>The sessions with peers.</summary>
    public OffloadSessions Sessions { get; }

    /// <summary>The usage of offloaded flows.</summary>
    public OffloadUsage Usage { get; }

    /// <summary>Whether there was an agreement with any peer, in either direction, or there are streams by an agreement of an
    /// earlier daemon.</summary>
    public bool IsUsed => _kernel.HasMet || _cached.HasEarlierStreams;

    /// <summary>A warning for each kernel path that is not in use although it is configured.</summary>
    public IReadOnlyList<string> Fallbacks() =>
        [.. FallbackWarnings.Of(Sessions.Subscriptions, _cached.Failure, hasIp6: _context.Ip6 is not null)];

    /// <summary>Begins to renew the elements that expire.</summary>
    public void Start() => _context.Background.Run(_ => RenewAsync(), _context.Log.Defect);

    /// <summary>The elements for a table. One caller at a time, which then applies them to the kernel.</summary>
    public OffloadElements Elements(RouteTable table) =>
        OffloadTable.Of(
            table,
            _offers.Assign(table),
            _offers.AllPorts,
            [.. Sessions.Subscriptions.Select(s => (s.Peer, s.Agreement))],
            [.. _kernel.Met]
        );

    /// <summary>Publishes the offers of a table whose elements the kernel now has.</summary>
    public async Task AppliedAsync(RouteTable table, CancellationToken cancellation)
    {
        await _kernel.FollowAsync(table, cancellation);
        _cached.Apply(table);
        _offers.Publish(table);
    }

    /// <summary>Applies the agreements to the kernel.</summary>
    public Task RefreshAsync(IReadOnlyCollection<RuleChange> also, CancellationToken cancellation) =>
        _kernel.RefreshAsync(also, cancellation);

    /// <summary>What the sets that agreements fill shall hold now.</summary>
    public IEnumerable<RuleChange> LiveChanges() => Renewals(ports: true);

    /// <inheritdoc cref="FlowCacheKeeper.Clients"/>
    public IEnumerable<(RouteGuest Guest, uint Client, int Streams, TimeSpan Idle)> CachedClients(RouteTable table) =>
        _cached.Clients(table);

    /// <inheritdoc cref="FlowCacheKeeper.Cache"/>
    public FlowCache? Cache => _cached.Cache;

    /// <summary>Puts back what other programs removed of the flow cache; answers what that was.</summary>
    public IEnumerable<string> RestoreCache() => _cached.Restore();

    /// <summary>To be called when the router's tasks have ended.</summary>
    public void Dispose()
    {
        Usage.Dispose();
        _cached.Dispose();
    }

    private async Task RenewAsync()
    {
        using PeriodicTimer timer = new(RenewInterval, _context.Options.Time);
        for (int round = 1; ; round++)
        {
            try
            {
                if (!await timer.WaitForNextTickAsync(_context.Stopping.Token))
                    return;
                await _rules.UpdateAsync([.. Renewals(ports: round % RenewPeerPortsEvery == 0)], _context.Stopping.Token);
                await Sessions.OpenIp6Async(_context.Stopping.Token);
                if (IsUsed)
                    await Usage.ReadAsync(_context.Table, _context.Stopping.Token);
                await ForgetCountersAsync(_context.Stopping.Token);
                if (round % SweepStreamsEvery == 0)
                    _ = _cached.CountStreams(_context.Table);
            }
            catch (OperationCanceledException)
            {
                return;
            }
#pragma warning disable CA1031 // Tried again; if it never succeeds, the elements expire and all flows return to userspace.
            catch (Exception error)
#pragma warning restore CA1031
            {
                _context.Log.SetsNotUpdated(error);
            }
        }
    }

    /// <summary>Removes the counters of peers that were forgotten and have no session. They have just been read.</summary>
    private async Task ForgetCountersAsync(CancellationToken cancellation)
    {
        uint[] forgotten = Sessions.ForgetRemovedNodes();
        if (forgotten.Length == 0)
            return;
        await RefreshAsync([], cancellation);
        Cache?.ForgetUsage(forgotten);
        // Should one come back, its counters begin at 0: what was read of the earlier ones must not be taken off them.
        await Usage.ReadAsync(_context.Table, cancellation);
    }

    private IEnumerable<RuleChange> Renewals(bool ports) =>
        SessionRules.Renewals(Sessions.Subscriptions, Sessions.Subscribers, ports);
}

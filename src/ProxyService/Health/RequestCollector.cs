using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.ProxyService.Gateways;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Health;

/// <summary>Adds what the gateways have counted to the histories of versions.</summary>
internal sealed class RequestCollector(IGateways gateways, HealthTable table, TimeProvider clock)
{
    // A stuck gateway must not delay reports and the other checks.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly KeyedLock<string> _locks = new();
    private readonly ConcurrentDictionary<string, IReadOnlyList<GatewayVersionUsage>?> _previous = new();

    /// <summary>Ignores what a gateway has counted up to the next reading, which may be much older than this daemon.</summary>
    public void SkipBacklog(string application) => _previous[application] = null;

    public Task CollectAllAsync(CancellationToken cancellation) =>
        Task.WhenAll(
            table
                .All.Where(health => health is { HasGateway: true, State: not HealthState.Stopped })
                .Select(health => health.Key.Application)
                .Distinct()
                .Select(application => CollectAsync(application, cancellation))
        );

    public async Task CollectAsync(string application, CancellationToken cancellation)
    {
        using var deadline = new Deadline(Timeout, clock, cancellation);
        try
        {
            // A reading that overtook another would look like a restart of the gateway.
            using IDisposable held = await _locks.EnterAsync(application, deadline.Token);
            long started = clock.GetTimestamp();
            if (await gateways.UsageAsync(application, deadline.Token) is { } usage)
                Record(application, usage.Versions, clock.GetElapsedTime(started));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The counters are cumulative, so the next reading makes up for this one.
        }
    }

    private void Record(string application, IReadOnlyList<GatewayVersionUsage> current, TimeSpan pollTime)
    {
        IReadOnlyList<GatewayVersionUsage> previous = _previous.GetValueOrDefault(application, []) ?? current;
        _previous[application] = current;
        foreach (GatewayVersionUsage usage in current)
        {
            if (usage.Requests is null || table.Find(new(application, usage.Version)) is not { } known)
                continue;
            GatewayVersionUsage? before = previous.FirstOrDefault(other => other.Version == usage.Version);
            RequestStatistics added = usage.Requests.Since(before?.Requests ?? RequestStatistics.Empty);
            if (known.State != HealthState.Stopped || added.Count > 0)
                table.Update(known.Key, (health, now) => health.AfterRequests(now, usage, before, pollTime));
        }
    }
}

using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class RestartSampleTests
{
    private readonly RequestCounters _requests = new();
    private readonly Dictionary<int, long> _statuses = [];
    private VersionHealth _health = new(new("shop", new(1, 0)), new(TimeSpan.Zero)) { Checked = HealthState.Unknown };
    private GatewayVersionUsage? _usage;
    private TimeSpan _now;

    [Theory]
    [InlineData(200, 200, 5, 30, 12, GateOutcome.Passed)]
    [InlineData(200, 200, 5, 0, 1, GateOutcome.Passed)]
    [InlineData(500, 200, 5, 30, 12, GateOutcome.Passed)]
    [InlineData(200, 200, 5, 5, 2, GateOutcome.Inconclusive)]
    [InlineData(200, 500, 5, 30, 1, GateOutcome.Failed)]
    [InlineData(200, 401, 5, 30, 2, GateOutcome.Failed)]
    [InlineData(200, 200, 900, 30, 60, GateOutcome.Failed)]
    public void Judge_ComparesWithTheRequestsBeforeTheRestart(
        int before,
        int after,
        int milliseconds,
        int perSecond,
        int seconds,
        GateOutcome expected
    )
    {
        Serve(before, 5, perSecond, 60);
        var sample = new RestartSample(new(), _health, _now);
        Serve(after, milliseconds, perSecond, seconds);

        (GateOutcome outcome, string message) = sample.Judge(_health, _now, isFinal: seconds == 60, Redactor.None);

        Assert.True(outcome == expected, $"{outcome}: {message}");
    }

    [Fact]
    public void Judge_AfterAFewStrayRequests_WaitsForNoSample()
    {
        Serve(200, 5, 1, 4);

        Assert.Equal(
            GateOutcome.Passed,
            new RestartSample(new(), _health, _now).Judge(_health, _now, false, Redactor.None).Outcome
        );
    }

    private void Serve(int status, int milliseconds, int perSecond, int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            for (int request = 0; request < perSecond; request++)
            {
                _requests.Record(TimeSpan.FromMilliseconds(milliseconds), status >= 500);
                _statuses[status] = _statuses.GetValueOrDefault(status) + 1;
            }
            var usage = new GatewayVersionUsage(_health.Key.Version, true, false, null, 0, 0, 0, null, [])
            {
                Requests = _requests.Read(),
                Routes = [.. _statuses.Select(count => new RouteCount("GET /", count.Key, UrlKind.Known, count.Value))],
            };
            _now += TimeSpan.FromSeconds(1);
            (_health, _usage) = (
                _health.AfterRequests(_health.History.Latest with { At = _now }, usage, _usage, TimeSpan.FromMilliseconds(1)),
                usage
            );
        }
    }
}

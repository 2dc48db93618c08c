using VersionManager.Contracts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Starts the background work that each traffic record calls for.</summary>
internal sealed class TrafficService(
    VersionTable versions,
    ReleaseStore store,
    TrafficReconciler reconciler,
    TrafficWatch watch,
    CutoverCleanup cleanup,
    Followers followers,
    FollowLoop following,
    FollowerRebuild rebuild,
    CutoverRunner runner,
    MemberSurvey survey,
    TimeProvider clock,
    ILogger<TrafficService> log
) : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan StartupTimeout = TimeSpan.FromSeconds(2);
    private readonly BackgroundTasks _tasks = new();
    private readonly HashSet<string> _watched = [];
    private readonly HashSet<ReleaseKey> _followed = [];
    private readonly Dictionary<string, CutoverResult> _cleaning = [];

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        reconciler.StartSteps();
        versions.Changed += Follow;
        Follow();
        // A member that was down during its cluster's first cutover has no record of it. It asks before its guests start.
        VersionView view = versions.View;
        IEnumerable<string> unaware = view
            .States.Keys.Where(key =>
                view.StateOf(key).ShallRun
                && !view.TrafficOf(key.Application).IsClustered
                && store.Find(key)?.Manifest is { Clustered: true } or { State.Count: > 0 }
            )
            .Select(key => key.Application)
            .Distinct();
        await Deadline.TryWaitAsync(
            token => Task.WhenAll(unaware.Select(application => survey.RunAsync(application, [], token))),
            StartupTimeout,
            clock,
            cancellationToken
        );
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await runner.DisposeAsync();
        await rebuild.DisposeAsync();
        versions.Changed -= Follow;
        await DisposeAsync();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _tasks.DisposeAsync();

    private void Follow()
    {
        lock (_watched)
        {
            foreach ((string application, TrafficRecord record) in versions.View.Traffic)
            {
                if (record.IsExclusive && _watched.Add(application))
                    Run(application, token => watch.RunAsync(application, token));
                if (
                    record is { Pending: null, Last: { NeedsCleanup: true } result }
                    && _cleaning.GetValueOrDefault(application) != result
                )
                {
                    _cleaning[application] = result;
                    Run(application, token => cleanup.RunAsync(application, result, token));
                }
            }
            foreach (ReleaseKey key in versions.View.Running)
            {
                if (followers.HasHook(key) && _followed.Add(key))
                    Run(key.Application, token => FollowAsync(key, token));
            }
        }
    }

    private async Task FollowAsync(ReleaseKey key, CancellationToken cancellation)
    {
        await following.RunAsync(key, cancellation);
        lock (_watched)
            _followed.Remove(key);
        // The version may have been published again.
        Follow();
    }

    private void Run(string application, Func<CancellationToken, Task> work) =>
        _tasks.Run(work, error => TrafficLog.Crashed(log, application, error));
}

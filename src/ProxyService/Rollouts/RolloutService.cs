using VersionManager.Contracts.Rollouts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Runs the background work of each application's latest rollout.</summary>
internal sealed class RolloutService(
    RolloutTable table,
    VersionTable versions,
    RolloutGossip gossip,
    RolloutPlacement placement,
    RolloutTombstones tombstones,
    TimeProvider clock,
    ILogger<RolloutService> log
) : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly BackgroundTasks _tasks = new();
    private readonly Dictionary<string, Run> _runs = [];

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        table.Changed += OnChanged;
        IEnumerable<string> held = versions
            .View.Traffic.Where(traffic => traffic.Value.Rollout is not null)
            .Select(traffic => traffic.Key);
        foreach (string application in table.All.Select(record => record.Application).Union(held))
            Follow(application);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        table.Changed -= OnChanged;
        await DisposeAsync();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _tasks.DisposeAsync();

    private void OnChanged(RolloutRecord record) => Follow(record.Application);

    private void Follow(string application)
    {
        lock (_runs)
        {
            RolloutRecord? record = table.Find(application);
            var run = new Run(record);
            if (_runs.GetValueOrDefault(application) is { } previous && !previous.TryReplaceWith(run))
                return;

            _runs[application] = run;
            Start(application, run, token => gossip.RunAsync(application, token));
            if (record is { State: RolloutState.RolledBack })
                Start(application, run, token => WithdrawAsync(record, token));
            else if (record is { IsAborted: false })
                Start(application, run, token => placement.RunAsync(record, token));
        }
    }

    // A cutover version keeps its clients until an operator has switched back.
    private async Task WithdrawAsync(RolloutRecord record, CancellationToken cancellation)
    {
        VersionView now = await versions.WaitAsync(
            view => !view.TrafficOf(record.Application).Protects(record.Version),
            cancellation
        );
        if (now.TrafficOf(record.Application).Rollout?.Id == record.Id)
            tombstones.Apply(record);
    }

    private void Start(string application, Run run, Func<CancellationToken, Task> work) =>
        _tasks.Run(
            async stopping =>
            {
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
                Task working = RetryAsync(application, work, ended.Token);
                await Task.WhenAny(working, run.Replaced);
                await ended.CancelAsync();
                await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            },
            error => RolloutLog.Crashed(log, application, error)
        );

    private async Task RetryAsync(string application, Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await work(cancellation);
                return;
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                RolloutLog.Crashed(log, application, error);
            }

            await Task.Delay(RetryDelay, clock, cancellation);
        }
    }

    /// <summary>The work for one rollout. It starts over when a suspicion or a rollback begins or ends.</summary>
    private sealed class Run(RolloutRecord? record)
    {
        private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly (string?, bool?, bool?, bool) _phase = (
            record?.Id,
            record?.IsSuspected,
            record?.IsAborted,
            record?.State == RolloutState.RolledBack
        );

        public Task Replaced => _replaced.Task;

        public bool TryReplaceWith(Run next) => next._phase != _phase && _replaced.TrySetResult();
    }
}

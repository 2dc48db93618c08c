using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Hosting;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Reconciling;

/// <summary>Runs one kind of step for each version, and retries it until it succeeds or its target changes.</summary>
/// <typeparam name="T">The target of a step, compared by value.</typeparam>
internal sealed class VersionSteps<T>(BackgroundTasks tasks, StatusBoard board, TimeProvider clock, ILogger log)
    where T : class
{
    private static readonly Backoff Retry = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));
    private readonly Dictionary<ReleaseKey, VersionStep<T>> _steps = [];

    /// <summary>Cancels the steps whose targets have changed, and starts new ones.</summary>
    /// <param name="targets">The target of each version that has one.</param>
    /// <param name="apply">Makes one attempt.</param>
    public void Set(IReadOnlyDictionary<ReleaseKey, T> targets, Func<VersionStep<T>, CancellationToken, Task> apply)
    {
        lock (_steps)
        {
            foreach (ReleaseKey key in _steps.Keys.Union(targets.Keys).OrderBy(key => key.Version).ToArray())
            {
                (T? target, VersionStep<T>? previous) = (targets.GetValueOrDefault(key), _steps.GetValueOrDefault(key));
                if (Equals(target, previous?.Target))
                    continue;
                _steps.Remove(key);
                _ = previous?.Superseded.CancelAsync();
                if (target is null)
                    continue;
                var step = new VersionStep<T>(key, target, new CancellationTokenSource())
                {
                    Before = previous is { Failure: null } ? previous.Target : null,
                    Interrupts = previous is { Failure: not null },
                };
                _steps[key] = step;
                tasks.Run(stopping => RunAsync(step, apply, stopping), error => TrafficLog.Crashed(log, key.Application, error));
            }
        }
    }

    /// <summary>The current step of a version; null if it has no target.</summary>
    public VersionStep<T>? Of(ReleaseKey key)
    {
        lock (_steps)
            return _steps.GetValueOrDefault(key);
    }

    private async Task RunAsync(
        VersionStep<T> step,
        Func<VersionStep<T>, CancellationToken, Task> apply,
        CancellationToken stopping
    )
    {
        string application = step.Key.Application,
            work = $"{step.Key.Version} {step.Target}";
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stopping, step.Superseded.Token);
        try
        {
            for (int attempt = 1; !await TryAsync(both.Token); attempt++)
                await Task.Delay(Retry.After(attempt), clock, both.Token);
        }
        catch (Exception) when (both.IsCancellationRequested)
        {
            // The next step, or the next daemon, starts from whatever this one left.
        }
        finally
        {
            board.SetFailure(application, work, null);
            step.Tried.TrySetResult();
        }

        async Task<bool> TryAsync(CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                await apply(step, cancellation);
                step.Failure = null;
                return true;
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                if (error.Message != step.Failure?.Message)
                    TrafficLog.Problem(log, application, error.Message);
                step.Failure = error;
                board.SetFailure(application, work, error.Message);
                step.Tried.TrySetResult();
                return false;
            }
        }
    }
}

/// <summary>The work that brings one version to one target.</summary>
internal sealed class VersionStep<T>(ReleaseKey key, T target, CancellationTokenSource superseded)
    where T : class
{
    public ReleaseKey Key { get; } = key;

    public T Target { get; } = target;

    /// <summary>The target that the previous step reached; null if there was none, or it did not succeed.</summary>
    public T? Before { get; init; }

    /// <summary>Whether the previous step had yet to succeed.</summary>
    public bool Interrupts { get; init; }

    /// <summary>Cancelled when the version gets another target.</summary>
    public CancellationTokenSource Superseded { get; } = superseded;

    /// <summary>Completes when the first attempt has ended.</summary>
    public TaskCompletionSource Tried { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null once the version has reached the target.</summary>
    public Exception? Failure { get; set; } =
        new RefusalException(
            ProblemCode.HookFailed,
            "The activate or deactivate hook was interrupted by a guest exit or an abort."
        );
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Cutovers.Following;

/// <summary>Runs the follow hook, one run at a time in a guest, and keeps it out of the way of cutovers.</summary>
internal sealed class FollowHook(
    OwnAddress self,
    VersionTable versions,
    Followers followers,
    HookRunner runner,
    TrafficHooks hooks,
    VerificationReader verifications,
    PredecessorRoutes predecessors,
    IRoutePublisher routes,
    TrafficReconciler reconciler,
    TimeProvider clock,
    ILogger<FollowHook> log
)
{
    private const string Name = "follow";
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(2);
    private readonly KeyedLock<ReleaseKey> _running = new();

    /// <summary>Whether the hook has last reported that this version follows the active one.</summary>
    public bool IsReady(ReleaseKey older) =>
        followers.OfActive(older.Application) is { Report.Ready: true } record && record.Predecessor == older.Version;

    /// <summary>Runs the phase <c>follow</c>, as <paramref name="adapt"/> changes it. Cancellation kills the hook.</summary>
    /// <exception cref="RefusalException">The hook could not be run.</exception>
    public async Task<FollowRun> FollowAsync(
        ReleaseKey key,
        Version predecessor,
        Func<Hook, Hook> adapt,
        CancellationToken cancellation
    ) => Read(key, "follow", await RunAsync(key, predecessor, "follow", adapt, cancellation));

    /// <summary>Runs the phase <c>waiting</c> for an operator, after any other run. Cancellation kills the hook.</summary>
    /// <exception cref="RefusalException">The hook could not be run.</exception>
    public async Task<FollowRun> CompareWaitingAsync(Hook hook, CancellationToken cancellation)
    {
        using IDisposable running = await _running.EnterAsync(hook.Release, cancellation);
        return Read(hook.Release, "waiting", await ExecuteAsync(hook, cancellation));
    }

    /// <summary>Runs the phase <c>waiting</c> for the cutover. Returns null instead of waiting for an operator's comparison,
    /// which would hold up the switch.</summary>
    /// <exception cref="RefusalException">The hook could not be run.</exception>
    public async Task<FollowRun?> TryProbeAsync(Hook hook, CancellationToken cancellation)
    {
        using IDisposable? running = _running.TryEnter(hook.Release);
        return running is null ? null : Read(hook.Release, "waiting", await runner.ExecuteAsync(hook, cancellation));
    }

    /// <summary>Runs the phase <c>unfollow</c>, if the version has the hook and has had a predecessor.</summary>
    /// <exception cref="RefusalException">The hook failed.</exception>
    public async Task UnfollowAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (followers.PredecessorOf(key, versions.View.TrafficOf(key.Application)) is not { } predecessor)
            return;
        if (await RunAsync(key, predecessor, "unfollow", hook => hook, cancellation) is { Succeeded: false } result)
            throw new RefusalException(
                ProblemCode.HookFailed,
                new HookWording(
                    $"The follow hook of {key} did not stop the replication to {predecessor}. It exited with status"
                ).Of(result)
            );
    }

    /// <summary>Kills the application's follow hooks, also those of an earlier daemon. A cutover must be pending.</summary>
    public Task YieldToCutoverAsync(string application, CancellationToken cancellation) =>
        Task.WhenAll(
            from key in versions.View.Running
            where key.Application == application && followers.HasHook(key)
            select Deadline.TryWaitAsync(
                async token =>
                {
                    using IDisposable running = await _running.EnterAsync(key, token);
                    await KillAsync(key, token);
                },
                KillTimeout,
                clock,
                cancellation
            )
        );

    /// <summary>Runs a dry run's check. If that needs the predecessor address for another version, the hook waits.</summary>
    public async Task<CheckReport> LendAddressAsync(
        ReleaseKey key,
        Version older,
        Func<Task<CheckReport>> check,
        CancellationToken cancellation
    )
    {
        if (versions.View.TrafficOf(key.Application).Pending is not null || (followers.CounterpartOf(key) ?? older) == older)
            return await check();
        using IDisposable running = await _running.EnterAsync(key, cancellation);
        predecessors.SetLent(key, true);
        try
        {
            return await check();
        }
        finally
        {
            predecessors.SetLent(key, false);
            await routes.FlushAsync(cancellation);
        }
    }

    private FollowRun Read(ReleaseKey key, string phase, CommandResult result) =>
        FollowOutput.Read(result) with
        {
            Verification = verifications.Read(key, phase, result),
        };

    private async Task<CommandResult> RunAsync(
        ReleaseKey key,
        Version predecessor,
        string phase,
        Func<Hook, Hook> adapt,
        CancellationToken cancellation
    )
    {
        using IDisposable running = await _running.EnterAsync(key, cancellation);
        await reconciler.WaitForRoutesAsync(cancellation);
        TrafficRecord traffic = versions.View.TrafficOf(key.Application);
        // The caller's cancellation may arrive after a cutover or an export has passed the lock.
        if (traffic.Pending is not null || (phase == "follow" && traffic.Handover is not null))
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"A cutover or handover of '{key.Application}' is running."
            );
        Dictionary<string, string> variables = CutoverVariables.OfFollow(phase, self.Value, traffic, key.Version, predecessor);
        // A version that follows its own successor reaches that one at the address.
        if (predecessors.Of(key) != predecessor)
            variables["VM_PREDECESSOR_ADDRESS"] = "";
        var hook = new Hook(key, Name, TrafficHooks.Timeout) { Variables = variables, Predecessor = predecessor };
        return await ExecuteAsync(adapt(hook), cancellation);
    }

    private async Task<CommandResult> ExecuteAsync(Hook hook, CancellationToken cancellation)
    {
        var identity = new CommandIdentity(Name, Guid.NewGuid().ToString("N"));
        try
        {
            return await runner.ExecuteAsync(hook with { Identity = identity }, cancellation);
        }
        catch (OperationCanceledException)
        {
            await Deadline.TryWaitAsync(token => KillAsync(hook.Release, token), KillTimeout, clock, CancellationToken.None);
            throw;
        }
    }

    private async Task KillAsync(ReleaseKey key, CancellationToken cancellation)
    {
        try
        {
            await hooks.KillAsync(key, Name, cancellation);
        }
        catch (Exception error) when (RefusalException.Of(error) is not null)
        {
            TrafficLog.Problem(log, key.Application, $"The follow hook of {key} could not be killed: {error.Message}");
        }
    }
}

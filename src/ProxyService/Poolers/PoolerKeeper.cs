using System.Threading.Channels;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Hosting;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Poolers;

/// <summary>Runs each application's pooler in a guest of its own, so that it outlasts switches and restarts. A running pooler is
/// replaced only if its port changes.</summary>
internal sealed class PoolerKeeper(
    VersionTable versions,
    ReleaseStore store,
    SettingStore settings,
    PortRegistry ports,
    IGuestHost guests,
    StatusBoard board,
    TimeProvider clock,
    ILogger<PoolerKeeper> log
) : SupervisedLoop(clock)
{
    private const string Work = "pooler";
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2),
        RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly HashSet<string> _failing = [];

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        versions.Changed += Wake;
        guests.Changed += Wake;
        settings.Changed += Wake;
        Wake();
        return base.StartAsync(cancellationToken);
    }

    /// <summary>Checks a setting before it is stored.</summary>
    /// <exception cref="RefusalException">It asks for a pooler at a port that is not valid or not free.</exception>
    public void Check(string application, string name, string value)
    {
        if (
            name == PoolerName.PortVariable
            && PoolerPlan.Of(Wanted(application, versions.View), new Dictionary<string, string> { [name] = value }) is { } plan
        )
            ports.CheckFree(PoolerName.Of(application), [plan.Port]);
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        if (_failing.Count == 0)
            await _changes.Reader.ReadAsync(stoppingToken);
        else
            await Deadline.TryWaitAsync(token => _changes.Reader.ReadAsync(token).AsTask(), RetryInterval, Clock, stoppingToken);
        VersionView view = versions.View;
        string[] applications =
        [
            .. view
                .Traffic.Keys.Union(guests.Poolers.Select(guest => PoolerName.ApplicationOf(guest.Application)))
                .Union(ports.All.Select(port => PoolerName.ApplicationOf(port.Application)))
                .Union(_failing),
        ];
        foreach (string application in applications)
            Report(application, await TryKeepAsync(application, view, stoppingToken));
        // The failed attempt has itself changed the guests.
        if (_failing.Count > 0)
            _changes.Reader.TryRead(out _);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow)
    {
        TrafficLog.Crashed(log, "a pooler", exception);
        Wake();
    }

    private void Wake() => _changes.Writer.TryWrite(true);

    private void Report(string application, string? failure)
    {
        if (failure is null ? !_failing.Remove(application) : !_failing.Add(application) && Failure() == failure)
            return;
        if (failure is not null)
            TrafficLog.Problem(log, application, failure);
        board.SetFailure(application, Work, failure);

        string? Failure() => board.Of(application).Failures.GetValueOrDefault(Work);
    }

    private async Task<string?> TryKeepAsync(string application, VersionView view, CancellationToken cancellation)
    {
        try
        {
            PoolerPlan? plan = PoolerPlan.Of(Wanted(application, view), settings.EnvironmentOf(application));
            await KeepAsync(PoolerName.Of(application), plan, cancellation);
            return null;
        }
        catch (RefusalException error)
        {
            return $"The pooler does not run as {PoolerName.PortVariable} asks. {error.Message}";
        }
    }

    private IEnumerable<ReleaseManifest> Wanted(string application, VersionView view) =>
        from state in view.States
        where state.Key.Application == application && state.Value.ShallRun
        orderby state.Key.Version == view.TrafficOf(application).Active descending, state.Key.Version descending
        let release = store.Find(state.Key)
        where release is not null
        select release.Manifest;

    private async Task KeepAsync(string name, PoolerPlan? plan, CancellationToken cancellation)
    {
        GuestInfo? guest = guests.Poolers.FirstOrDefault(pooler => pooler.Application == name);
        ManagedPort[] own = [.. ports.All.Where(port => port.Application == name).Select(port => port.Managed)];
        bool keepsPort = plan is not null && own.Contains(plan.Port);
        if (plan is null ? guest is null && own is [] : keepsPort && guest?.State == GuestState.Running)
            return;
        // A port that is taken must not end the pooler that has clients.
        if (plan is not null)
            ports.CheckFree(name, [plan.Port]);

        if (guest is not null)
            await guests.StopAsync(new ReleaseKey(name, guest.Version), StopTimeout, cancellation);
        if (!keepsPort)
        {
            Array.ForEach(own, port => ports.Unregister(name, port));
            guests.ForgetPooler(name);
        }
        if (plan is null)
            return;
        if (guest is { State: GuestState.Failed, Reason: { } reason })
        {
            if (Clock.GetUtcNow() - guest.Started < RetryInterval)
                throw new RefusalException(ProblemCode.GuestFailed, reason);
            TrafficLog.Problem(log, name, reason);
        }
        ports.Register(name, version: null, plan.Port, PortSource.Manifest);
        var key = new ReleaseKey(name, plan.Release.Version);
        await guests.BootAsync(
            store.Require(plan.Release) with
            {
                Manifest = plan.Manifest,
            },
            null,
            Isolation.Namespace,
            usesHostListeners: false,
            cancellation
        );
        await guests.InstallAsync(key, cancellation);
        await guests.StartAsync(key, cancellation);
    }
}

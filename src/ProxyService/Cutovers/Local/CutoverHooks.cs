using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Runs the hooks of docs/cutover-hooks.md. A hook that fails throws <see cref="RefusalException"/>.</summary>
internal sealed class CutoverHooks(
    OwnAddress self,
    ReleaseStore store,
    IGuestHost guests,
    HookRunner runner,
    StatusBoard board,
    MigrationOptions migrations,
    TimeProvider clock
)
{
    /// <summary>How long a hook may take, unless it copies data or is within the pause limit.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private const string CutoverCommand = "cutover";
    private const string RoleCommand = "role";
    private readonly KeyedLock<(ReleaseKey, string)> _running = new();

    /// <summary>Whether a release has a hook.</summary>
    public bool Has(ReleaseKey key, string hook) => store.Find(key)?.Manifest.Hooks.Find(hook) is not null;

    /// <summary>Runs the check hook. It may run beside other hooks.</summary>
    public Task<CheckReport> CheckAsync(ReleaseKey key, Cutover cutover, CancellationToken cancellation) =>
        runner.RunAsync(HookOf(key, cutover, "check", "check"), cancellation);

    /// <summary>Runs a hook of a cutover, if the release has it and it is meant for this member.</summary>
    public Task RunAsync(ReleaseKey key, Cutover cutover, string hook, string phase, CancellationToken cancellation)
    {
        return RunNamedAsync(HookOf(key, cutover, hook, phase) with { Progress = Report }, CutoverCommand, cancellation);

        void Report(CommandProgress said) => board.Report(key.Application, cutover.Id, progress => progress with { Hook = said });
    }

    /// <summary>Runs the resume or cleanup hook.</summary>
    public Task RunAfterAsync(ReleaseKey key, CutoverResult result, string hook, CancellationToken cancellation)
    {
        string outcome = result.Failure is null ? "committed" : "aborted";
        return RunNamedAsync(HookOf(key, result.Cutover, hook, hook, outcome), CutoverCommand, cancellation);
    }

    /// <summary>Runs the activate or deactivate hook.</summary>
    public Task RunRoleAsync(ReleaseKey key, string hook, TrafficRecord traffic, CancellationToken cancellation)
    {
        IReadOnlyList<string> members = traffic.IsClustered
            ? Cluster.Sort([self.Value, .. traffic.Cluster.Members])
            : [self.Value];
        var role = new Hook(key, hook, Timeout) { Variables = CutoverVariables.OfRole(hook, members) };
        return RunNamedAsync(role, RoleCommand, cancellation);
    }

    /// <summary>Kills the hook that an aborted cutover left running.</summary>
    public Task KillAsync(ReleaseKey key, CancellationToken cancellation) =>
        guests.EndCommandAsync(key, CutoverCommand, TimeSpan.Zero, cancellation);

    /// <summary>Kills an activate or deactivate hook that is still running.</summary>
    public Task KillRoleAsync(ReleaseKey key, CancellationToken cancellation) =>
        guests.EndCommandAsync(key, RoleCommand, TimeSpan.Zero, cancellation);

    /// <summary>Kills the commands that operators run in a guest, which reach the application past the network fence.</summary>
    public Task KillOperatorCommandsAsync(ReleaseKey key, CancellationToken cancellation) =>
        guests.EndCommandAsync(key, GuestCommand.Streamed, TimeSpan.Zero, cancellation);

    private Hook HookOf(ReleaseKey key, Cutover cutover, string hook, string phase, string? outcome = null)
    {
        ReleaseManifest manifest = store.Require(key).Manifest;
        TimeSpan timeout = phase switch
        {
            "precopy" or "rejoin" => migrations.DeadlineOf(manifest),
            // The pause limit aborts the cutover first. This only matters if the daemon has died.
            "pause" or "final" or "verify" => cutover.MaxPause + TimeSpan.FromSeconds(1),
            _ => Timeout,
        };
        return new Hook(key, hook, timeout)
        {
            IsCoordinator = cutover.Coordinator == self.Value,
            Variables = CutoverVariables.Of(cutover, phase, outcome),
            Predecessor = cutover.Older is { } older && older < key.Version ? older : null,
        };
    }

    private async Task RunNamedAsync(Hook hook, string name, CancellationToken cancellation)
    {
        if (!runner.IsDue(hook))
            return;
        using IDisposable running = await _running.EnterAsync((hook.Guest, name), cancellation);
        long start = clock.GetTimestamp();
        await runner.RunAsync(hook with { Identity = new CommandIdentity(name, Guid.NewGuid().ToString("N")) }, cancellation);
        board.Update(
            hook.Guest.Application,
            status =>
                status.Local is { } local && local.PausedAt <= start
                    ? status with
                    {
                        Local = local with { HookTime = local.HookTime + clock.GetElapsedTime(start) },
                    }
                    : status
        );
    }
}

using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Runs a release's hooks for its shadow, with the variables that a real migration or cutover gives them.</summary>
internal sealed class ShadowHooks(
    ShadowAdmission node,
    ShadowTable table,
    ReleaseStore store,
    IGuestHost guests,
    MigrationOptions options
)
{
    // The guest's agent stops the previous command of a name before it starts the next.
    private const string CommandName = "shadow";
    private const int LongestLine = 1800;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Runs a hook in the shadow's guest, if the release has it for this member.</summary>
    /// <returns>Its last line of output, if any.</returns>
    /// <exception cref="RefusalException">The hook failed.</exception>
    public Task<string?> RunAsync(ShadowRecord shadow, string hook, string phase, CancellationToken cancellation) =>
        RunAsync(shadow, shadow.Guest, hook, phase, cancellation);

    /// <summary>Runs the source's own cleanup hook, as after a cutover whose newer guest is down.</summary>
    public Task CleanUpInSourceAsync(ShadowRecord shadow, CancellationToken cancellation) =>
        RunAsync(shadow, shadow.Source, "cleanup", "cleanup", cancellation);

    private async Task<string?> RunAsync(
        ShadowRecord shadow,
        ReleaseKey guest,
        string hook,
        string phase,
        CancellationToken cancellation
    )
    {
        ReleaseKey key = guest == shadow.Guest ? shadow.Key : guest;
        ReleaseManifest manifest = store.Require(key).Manifest;
        if (
            manifest.Hooks.Find(hook) is not { } arguments
            || (manifest.Migration?.OncePerFleet?.Contains(hook) == true && shadow.Members[0] != node.Address)
        )
            return null;
        TimeSpan timeout = hook is "migrate" or "verify"
            ? (manifest.Migration?.TimeoutSeconds * TimeSpan.FromSeconds(1)) ?? options.Deadline
            : Timeout;
        GuestCommand command = GuestCommand.Run(arguments, timeout) with
        {
            Environment = Variables(shadow, guest, manifest, phase),
            Identity = new CommandIdentity(CommandName, Guid.NewGuid().ToString("N")),
            Progress = said => table.Show(shadow, record => Reported(record, said)),
        };
        CommandResult result = await guests.RunAsync(guest, command, cancellation);
        string line = HookOutput.LastLine(result, LongestLine);
        if (!result.Succeeded)
            throw new RefusalException(
                ProblemCode.HookFailed,
                $"The {hook} hook of {key} exited with status {result.ExitCode}: {line}"
            );
        return string.IsNullOrWhiteSpace(result.Output) ? null : line;
    }

    private static ShadowRecord Reported(ShadowRecord record, CommandProgress said) =>
        record.With(info => info with { Progress = said.Progress ?? info.Progress, Message = said.Message ?? info.Message });

    private Dictionary<string, string> Variables(ShadowRecord shadow, ReleaseKey guest, ReleaseManifest manifest, string phase)
    {
        var variables = new Dictionary<string, string> { ["VM_SHADOW"] = "1" };
        bool isRole = phase is "activate" or "deactivate";
        if (isRole || shadow.UsesCutover)
            (variables["VM_PHASE"], variables["VM_MEMBERS"]) = (phase, string.Join(' ', shadow.Members));
        if (isRole)
            return variables;
        if (guest == shadow.Guest)
        {
            foreach ((string name, string value) in guests.PredecessorVariables(guest, shadow.Info.From))
                variables[name] = value;
        }
        variables["VM_MIGRATE_FROM"] = shadow.Info.From.ToString();
        variables["VM_MIGRATE_TO"] = shadow.Info.Version.ToString();
        if (!shadow.UsesCutover)
            return variables;
        long maxPause = manifest.Migration?.MaxPauseMilliseconds ?? ReleaseMigration.DefaultMaxPauseMilliseconds;
        variables["VM_EXCLUDED"] = "";
        variables["VM_COORDINATOR"] = shadow.Members[0];
        variables["VM_CUTOVER_ID"] = shadow.Info.Id;
        variables["VM_DIRECTION"] = "forward";
        variables["VM_MAX_PAUSE_MS"] = maxPause.ToString(CultureInfo.InvariantCulture);
        // The source keeps its clients, as after an abort. A hook that does not know shadows must not treat it as stale.
        if (phase == "cleanup")
            variables["VM_OUTCOME"] = "aborted";
        if (shadow is { IsPreparing: true, Info.Phase: ShadowPhase.Cleanup })
            variables["VM_SHADOW_READY"] = "1";
        return variables;
    }
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Decides what a migrate hook's exit means. It is pure.</summary>
/// <remarks>A failed migration is tried again. A hook that was interrupted may have committed a change without recording it, so
/// its outcome is unknown instead.</remarks>
internal static class SchemaMigrationOutcome
{
    public const int OutputLength = 1000;

    private const int SignalStatus = 128,
        TraceLength = 4000;

    private static readonly HookWording Wording = new(
        "The hook exited with status",
        TimedOut: "The hook was killed after the release's -MigrationTimeoutSec."
    );

    public static StoredSchemaMigration Of(StoredSchemaMigration stored, CommandResult result, bool daemonStopped)
    {
        if (result.Succeeded && !stored.IsCancelled)
            return stored.With(SchemaMigrationState.Succeeded);
        stored = stored with { Migration = stored.Migration with { Output = HookOutput.Tail(result, TraceLength) } };
        // A hook that handles SIGTERM can exit with any status, also 0.
        if (stored.IsCancelled)
            return stored.With(SchemaMigrationState.Unknown, $"Stop-StateMigration interrupted it. {Describe(result)}");
        // The daemon may have relayed the hook's connection to the database.
        if (daemonStopped)
            return stored.With(SchemaMigrationState.Unknown, $"The daemon stopped while it ran. {Describe(result)}");
        bool wasKilled = result.TimedOut || result.ExitCode is > SignalStatus and < SignalStatus + 32;
        return stored.With(wasKilled ? SchemaMigrationState.Unknown : SchemaMigrationState.Failed, Describe(result));
    }

    private static string Describe(CommandResult result) => TerminalText.EscapeLine(Wording.Of(result));
}

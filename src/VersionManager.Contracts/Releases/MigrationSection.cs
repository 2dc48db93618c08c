using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads and writes the <c>migration</c> section of <c>release.json</c>.</summary>
internal static class MigrationSection
{
    private static readonly string[] Fields = ["start", "timeoutSeconds", "maxPauseMilliseconds", "oncePerFleet"];

    public static ReleaseMigration? Read(ReleaseCursor release)
    {
        if (release.Section("migration", Fields) is not { } fields)
            return null;
        string? start = fields.String("start");
        if (start is not (null or "automatic" or "manual" or "once"))
            fields.Check("start", $"'{start}' is not a way to start. Write \"automatic\", \"manual\" or \"once\".");
        return new ReleaseMigration
        {
            Start = start switch
            {
                "manual" => MigrationStart.Manual,
                "once" => MigrationStart.Once,
                _ => MigrationStart.Automatic,
            },
            TimeoutSeconds = fields.ClampedInteger("timeoutSeconds"),
            MaxPauseMilliseconds = fields.Integer("maxPauseMilliseconds"),
            OncePerFleet = fields.Strings("oncePerFleet"),
        };
    }

    public static void Write(Utf8JsonWriter json, ReleaseMigration migration)
    {
        json.WriteStartObject("migration");
        json.WriteString(
            "start",
            migration.Start switch
            {
                MigrationStart.Manual => "manual",
                MigrationStart.Once => "once",
                _ => "automatic",
            }
        );
        if (migration.TimeoutSeconds is { } seconds)
            json.WriteNumber("timeoutSeconds", seconds);
        if (migration.MaxPauseMilliseconds is { } pause)
            json.WriteNumber("maxPauseMilliseconds", pause);
        ReleaseManifestWriter.Strings(json, "oncePerFleet", migration.OncePerFleet);
        json.WriteEndObject();
    }

    /// <summary>Every fault of the section.</summary>
    public static IEnumerable<ReleaseFault> Find(ReleaseMigration migration, ReleaseManifest manifest)
    {
        if (manifest is { Hooks.Migrate: null, Strategy: not ReleaseStrategy.Cutover })
            yield return new ReleaseFault("migration", "has no hook to start. Write hooks.migrate, or leave the section out.");
        if (migration.Start == MigrationStart.Once && !manifest.CanMigrateOnce())
            yield return new ReleaseFault(
                "migration.start",
                "is \"once\", which needs the single strategy and a migrate hook, without state folders or a verify hook."
            );
        if (migration.TimeoutSeconds is < 1 or > ReleaseMigration.LongestTimeoutSeconds)
        {
            yield return new ReleaseFault(
                "migration.timeoutSeconds",
                $"is {migration.TimeoutSeconds}. Write a whole number from 1 to {ReleaseMigration.LongestTimeoutSeconds}, or leave it out for what the node says."
            );
        }
    }
}

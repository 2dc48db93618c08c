using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;

namespace VersionManager.Compose.Plans;

/// <summary>Where the upgrade's own containers see the data of both versions.</summary>
public sealed partial record VolumeLayout(string Root)
{
    public const string WorkName = ".vmcompose";

    public static VolumeLayout InContainer { get; } = new("/vmcompose/volume");

    public string Work => Path.Join(Root, WorkName);

    /// <summary>Whether a path inside the volume suits a socket's address, a setting and a printed command.</summary>
    public static bool IsPlainPlace(string place) => PlainPlace().IsMatch(place);

    /// <summary>Whether a folder has data that a finished upgrade has left behind.</summary>
    public static bool IsRetired(string name) => RetiredName().IsMatch(name);

    /// <summary>Where the service's container finds a version's data.</summary>
    public string Served(Release release) => Path.Join(Root, release.Place);

    /// <summary>Where a version's data is while it is not served. No Compose file leads there.</summary>
    public string Aside(Release release) => Path.Join(State(release), "data");

    /// <summary>The folder of the recipe's own files.</summary>
    public string State(Release release) => Path.Join(Work, release.Label);

    public string DataOf(Journal journal, Release release) =>
        release.Label == journal.Active.Label ? Served(release) : Aside(release);

    /// <summary>Hooks run as the newer version, and reach each server through a socket in its data directory.</summary>
    public Dictionary<string, string> HookVariables(Journal journal)
    {
        // Replication back to the source belongs to no cutover.
        bool isReversed = journal.IsForward && journal.Step >= Step.Following;
        Dictionary<string, string> variables = new(journal.Options)
        {
            ["VM_APPLICATION"] = "vmcompose",
            ["VM_VERSION"] = journal.Newer.Label,
            ["VM_STATE"] = State(journal.Newer),
            ["VM_CUTOVER_ID"] = journal.Id,
            ["VM_DIRECTION"] = journal.IsForward && !isReversed ? "forward" : "reverse",
            ["VM_MIGRATE_FROM"] = (isReversed ? journal.Target : journal.Source).Label,
            ["VM_MIGRATE_TO"] = (isReversed ? journal.Source : journal.Target).Label,
            ["VM_MEMBERS"] = "127.0.0.1",
            ["VM_SOCKET"] = DataOf(journal, journal.Newer),
            ["VM_PREDECESSOR_SOCKET"] = DataOf(journal, journal.Older),
            ["PGDATA"] = DataOf(journal, journal.Newer),
            ["POSTGRES_BIN"] = journal.Newer.Facts.Bin,
            [RestartPlan.Setting] = journal.CopyMethod,
        };
        if (journal.Profile is { } profile)
            variables["POSTGRES_PORT"] = $"{profile.Port}";
        return variables;
    }

    [GeneratedRegex(@"^(?=.{0,60}\z)([A-Za-z0-9_][A-Za-z0-9_.-]*(/|\z))*\z")]
    private static partial Regex PlainPlace();

    [GeneratedRegex(@"^postgresql-[A-Za-z0-9.-]+-[0-9]{8}-[0-9]{6}\z")]
    private static partial Regex RetiredName();
}

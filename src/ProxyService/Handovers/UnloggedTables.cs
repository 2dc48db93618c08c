using System.IO.Enumeration;
using VersionManager.Contracts.Findings;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Finds the rows that a PostgreSQL server loses at its next start. It reads only the names of files, so it also works
/// for a server that hangs.</summary>
internal static class UnloggedTables
{
    public static readonly Rule RestartEmptiesUnlogged = Rule.Warning(
        Harm.Loss,
        "Patroni starts a leader through recovery, which empties its unlogged tables.",
        "To keep their rows, first run: ALTER TABLE name SET LOGGED"
    );

    /// <param name="state">The host's paths of a version's state folders.</param>
    public static Finding[] Check(IReadOnlyList<string> state)
    {
        if (state is not [string first, ..] || !File.Exists(Path.Join(first, "patroni", "membership")))
            return [];
        string[] files = [.. state.Where(Directory.Exists).SelectMany(FindFiles)];
        bool isStandby = files.Any(file => Path.GetFileName(file) == "standby.signal");
        return RestartEmptiesUnlogged.When(files is not [] && !isStandby);
    }

    // Each unlogged relation has an initialization fork. The guest writes these folders, so no link is followed.
    private static FileSystemEnumerable<string> FindFiles(string folder) =>
        new(
            folder,
            (ref entry) => entry.ToFullPath(),
            new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }
        )
        {
            ShouldIncludePredicate = (ref entry) => entry.FileName is "standby.signal" || entry.FileName.EndsWith("_init"),
        };
}

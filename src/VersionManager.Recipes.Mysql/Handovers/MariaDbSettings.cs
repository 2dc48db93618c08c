using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Instance;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Names the settings that a MariaDB gets by its import.</summary>
internal static class MariaDbSettings
{
    public static readonly Rule BinaryLogStarts = Rule.Warning(
        Harm.None,
        "A switch needs the binary log. It makes commits slower, and grows in the data directory until it expires.",
        "Check the free space, or lower expire_logs_days."
    );

    /// <summary>The values that the recipe gives a server with these options, by variable.</summary>
    public static Dictionary<string, string> OfRecipe(IEnumerable<string> options)
    {
        Dictionary<string, string> stated = Configuration.Parse(options);
        IEnumerable<string> defaults = MariaDbStart.Defaults.Split('\n').Skip(1).Select(line => $"--{line.Replace(" = ", "=")}");
        return Configuration
            .Parse(defaults)
            // The import keeps the relay log's name.
            .ExceptBy([.. stated.Keys, "relay_log"], pair => pair.Key)
            .Concat(Configuration.Parse(MariaDbStart.Forced(stated).Select(option => $"--{option}")))
            .ToDictionary();
    }

    public static IEnumerable<Finding> Describe(Dictionary<string, string> globals, string[] options, RuntimeOptions runtime)
    {
        string[] changes =
        [
            .. from pair in OfRecipe([.. options, .. runtime.Options()])
            let after = pair.Key == "log_bin" ? "ON" : pair.Value
            where globals.GetValueOrDefault(pair.Key, after) != after
            select $"{pair.Key} from {globals[pair.Key]} to {after}",
        ];
        if (changes.Length > 0)
            yield return Finding.Note($"These settings change: {string.Join(", ", changes)}.");
        if (globals["log_bin"] != "ON")
            yield return BinaryLogStarts.Of();
        if (string.Join(", ", runtime.Lines().Select(HostOptions.NameIn)) is [_, ..] names)
            yield return Finding.Note($"Variables that were changed at run time go to MYSQL_NODE_CONFIG: {names}.");
        foreach (Finding finding in runtime.Check())
            yield return finding;
        yield return Finding.Note(
            "This version runs the host's programs. Once they are of a later series, its next start upgrades its data in place."
        );
    }
}

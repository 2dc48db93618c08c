using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>
/// The binary and relay logs whose options name a folder. Each version needs its own, so they stay there only if that is one of
/// its state folders.
/// </summary>
internal sealed partial class LogFiles(Dictionary<string, string> stated, string[] state)
{
    public static readonly Rule LogsMoveToData = Rule.Warning(
        Harm.None,
        "{folder} is not among this release's state folders, so its logs are in the data directory.",
        "To keep them there, add that folder to -State."
    );

    private static readonly string[] Names = ["log_bin", "log_bin_index", "relay_log", "relay_log_index"];

    // These may be in a shared folder. If they are beside the others, they move with them.
    private static readonly string[] QueryLogs = ["slow_query_log_file", "log_slow_query_file", "general_log_file"];

    private readonly (string Name, string Path)[] _paths = PathsOf(stated, Names);

    /// <summary>The options without their folders, for servers that must not touch the version's own logs.</summary>
    public IEnumerable<(string Name, string Value)> Plain =>
        _paths
            .Concat(PathsOf(stated, QueryLogs).Where(log => Lacking.Contains(FolderOf(log))))
            .Select(log => (log.Name, Path.GetFileName(log.Path)));

    /// <summary>The position of the binary log's folder among the state folders.</summary>
    public int BinaryLogState =>
        Kept.Where(log => log.Name == "log_bin").Select(log => state.IndexOf(FolderOf(log))).FirstOrDefault();

    /// <summary>The options whose folders the version has.</summary>
    public IEnumerable<(string Name, string Path)> Kept => _paths.Where(log => state.Skip(1).Contains(FolderOf(log)));

    private IEnumerable<string> Lacking => _paths.Select(FolderOf).Except(state);

    /// <summary>Whether a file belongs to the log or index that an option names. The server drops a log's extension.</summary>
    public static bool IsOf(string option, string file) =>
        file == option
        || (
            Numbered().Match(file) is { Success: true, Groups: [_, { Value: var name }, ..] }
            && Path.ChangeExtension(option, null) is var own
            && (name == own || name.StartsWith($"{own}-", StringComparison.Ordinal))
        );

    public IEnumerable<Finding> Check() => Lacking.Select(folder => LogsMoveToData.Of(folder));

    private static (string Name, string Path)[] PathsOf(Dictionary<string, string> options, string[] names) =>
        [.. from name in names let path = options.GetValueOrDefault(name, "") where Path.IsPathRooted(path) select (name, path)];

    private static string FolderOf((string Name, string Path) log) => Path.GetDirectoryName(log.Path) ?? "/";

    [GeneratedRegex(@"^(.*)\.(\d{6,}(\.idx)?|index|index_crash_safe|state|~rec~)$")]
    private static partial Regex Numbered();
}

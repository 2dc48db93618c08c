using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>The data directory that a process has open, if it is on the host, and which of the recipe's names it has.</summary>
internal sealed record DataDirectory(string? Folder, bool HasLog, bool HasMounts, string[] RecipeFiles)
{
    public static readonly Rule NoDataDirectory = Rule.Refusal(
        "This etcd has no data directory on the host.",
        "It must be a member."
    );
    public static readonly Rule SeparateWal = Rule.Refusal(
        "A separate WAL folder is not supported.",
        "Stop the member, move its log to {data}/member/wal on the same disk, remove --wal-dir, and start it again."
    );
    public static readonly Rule ReservedName = Rule.Refusal("The recipe needs the name {path}.", "Move that file away.");

    public static DataDirectory Observe(HostProcess process)
    {
        const string Database = "/member/snap/db";
        List<string> files = [.. process.OpenFiles()];
        string? data = files.Find(file => file.EndsWith(Database, StringComparison.Ordinal))?[..^Database.Length];
        if (data is null || !HostProcess.Leads(process.Id, $"root{data}", data))
            return new(null, false, false, []);
        return new(
            data,
            files.Any(file => file.StartsWith($"{data}/member/wal/", StringComparison.Ordinal) && file.Contains(".wal")),
            IsMount($"{data}/member") || IsMount($"{data}/member/wal"),
            [.. StateFolder.RecipeFiles.Append(StateFolder.Nested).Where(name => HostFiles.Exists($"{data}/{name}"))]
        );
    }

    public static void RemoveRecipeFiles(string folder) =>
        HostFiles.Delete(StateFolder.RecipeFiles.Select(name => $"{folder}/{name}"));

    public IEnumerable<Finding> Decide() =>
        Folder is null ? [NoDataDirectory.Of()]
        : !HasLog || HasMounts ? [SeparateWal.Of(Folder)]
        : RecipeFiles is [string name, ..] && !RecipeFiles.Contains("imported") ? [ReservedName.Of($"{Folder}/{name}")]
        : HostRules.Plain(Folder);

    private static bool IsMount(string path) => Host.Command("mountpoint", "-q", path).TryText() is not null;
}

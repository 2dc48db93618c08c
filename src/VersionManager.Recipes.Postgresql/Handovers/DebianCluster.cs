using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>A line of pg_lsclusters. The name is like "15/main".</summary>
internal sealed record DebianCluster(string Name, string Port, string Data)
{
    public static DebianCluster[] List() => Parse(Host.Run("pg_lsclusters", "--no-header"));

    public static DebianCluster[] Parse(string output) =>
        [
            .. from line in output.Split('\n')
            let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where words.Length >= 6
            select new DebianCluster($"{words[0]}/{words[1]}", words[2], words[5]),
        ];
}

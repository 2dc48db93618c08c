using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>MariaDB's files for the recipe's own replication channel.</summary>
internal static class ChannelFiles
{
    /// <summary>
    /// Removes the channel if a power cut has left one of its files empty, because the server would not start. Without a fence,
    /// it comes from a restore, and would change the restored data.
    /// </summary>
    /// <remarks>The copy's position is in a table, and the next copy creates the channel again.</remarks>
    public static void Recover(string data, bool isFenced)
    {
        string[] files = [Path.Join(data, $"master-{Server.Account}.info"), Path.Join(data, $"relay-log-{Server.Account}.info")];
        if (!files.Any(file => File.Exists(file) && (!isFenced || new FileInfo(file).Length == 0)))
            return;
        string list = Path.Join(data, "multi-master.info");
        string[] channels = Files.ReadOrEmpty(list).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Files.Replace(list, string.Concat(channels.Where(name => name != Server.Account).Select(name => $"{name}\n")));
        Array.ForEach(files, File.Delete);
    }
}

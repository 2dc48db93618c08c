using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Where the recipe keeps things on the host.</summary>
internal static class HostPaths
{
    /// <summary>The first state folder. It holds the recipe's own files, and the data of later versions.</summary>
    public const string Home = "/var/lib/postgresql";

    public static readonly Account Root = new("root", "root");

    /// <summary>Each version has a private socket here, so that the hooks log in to both by the server's own rules.</summary>
    public static string VersionSockets(string application) => $"{Home}-{application}.sockets";

    public static bool IsBelow(this string path, string folder) => path.StartsWith($"{folder}/", StringComparison.Ordinal);

    public static bool IsAtOrBelow(this string path, string folder) => $"{path}/".IsBelow(folder);

    /// <summary>What precedes the last slash.</summary>
    public static string Parent(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    public static string[] Entries(string folder, string pattern = "*") =>
        Directory.Exists(folder) ? [.. Directory.GetFileSystemEntries(folder, pattern).Order(StringComparer.Ordinal)] : [];

    /// <summary>Creates a folder and its parents, if they are missing, so that every user can enter them.</summary>
    public static void CreateOpen(string folder)
    {
        if (!Directory.Exists(folder))
            Host.Run("install", "-d", "-m", "755", "--", folder);
    }

    /// <summary>The lines at the start of a small file that a guest can replace; none if it cannot be read.</summary>
    public static string[] Head(this Account account, string file, string? folder = null) =>
        (account.Command("head", "-c", "8192", "--", file) with { Folder = folder })
            .TryText(TimeSpan.FromSeconds(30))
            ?.Split('\n')
        ?? [];
}

using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;

namespace VersionManager.Guests.Launch;

/// <summary>Finds what a guest writes outside its state folders. Those files are in memory, and are lost when it stops.</summary>
public static partial class VolatileFiles
{
    /// <summary>The link in a layer's folder that names the guest's folder which it covers.</summary>
    internal const string MountLink = "mount";

    internal const int MaximalDepth = 32;

    private const int MaximalEntries = 50_000,
        MaximalFolders = 3;

    /// <summary>The first few folders, as the guest names them, in which it has written a file since a given time. Empty if the
    /// guest has exited, or has no view of its layers.</summary>
    public static IReadOnlyList<string> FindFolders(Guest guest, DateTimeOffset since) =>
        FindFolders(
            string.Create(CultureInfo.InvariantCulture, $"/proc/{guest.ToInfo().Pid}/root{GuestLayout.Layers}"),
            since,
            IsRecipe(guest)
        );

    /// <summary>Whether a folder's name says that clients will not miss its files.</summary>
    public static bool IsDisposable(string folder) => DisposableFolder().IsMatch(folder);

    /// <summary>Whether a path is in a folder such as <c>tmp</c>. Its files refuse no command, but may be uploads.</summary>
    internal static bool IsTemporary(string path) => TemporaryFolder().IsMatch(path);

    /// <summary>Whether a stopped guest's folder is not worth saving: a cache, for example, but not <c>tmp</c> itself.</summary>
    internal static bool IsWorthless(string folder) => IsDisposable(TemporaryFolder().Replace(folder, "/_"));

    /// <summary>Whether an entry of a temporary folder belongs to a runtime or a tool.</summary>
    internal static bool IsOfRuntime(FileSystemInfo entry) => RuntimeFile().IsMatch(entry.Name);

    /// <summary>Recipes refuse to keep data in temporary folders, and use them for their own work.</summary>
    internal static bool IsRecipe(Guest guest) => File.Exists(Path.Combine(guest.Spec.ReleaseTree, HiddenData.RecipeMarker));

    /// <summary>Whether an entry is a file with new content, other than a log or a program's note to itself. Sockets, pipes and
    /// the markers of deleted files have no length.</summary>
    internal static bool HasData(FileSystemInfo entry, DateTimeOffset since) =>
        entry is FileInfo { Exists: true, Length: > 0, LinkTarget: null }
        && entry.LastWriteTimeUtc > since
        && !DisposableFile().IsMatch(entry.Name);

    /// <summary>The upper folder of each overlay, and the guest's folder that it covers.</summary>
    internal static IEnumerable<(string Upper, string Mount)> LayersIn(string layers) =>
        from layer in Directory.GetDirectories(layers)
        // The guest can write to the other folders here, and so could make a link of that name.
        where Path.GetFileName(layer).All(char.IsAsciiDigit)
        // Root in a guest can put a folder of its own in place of the layers.
        where new DirectoryInfo(layer).LinkTarget is null
        let mount = new FileInfo($"{layer}/{MountLink}").LinkTarget
        where mount is not null
        select ($"{layer}/upper", mount);

    internal static string[] FindFolders(string layers, DateTimeOffset since, bool isRecipe, int entries = MaximalEntries)
    {
        SortedSet<string> found = new(StringComparer.Ordinal);
        try
        {
            foreach ((string upper, string mount) in LayersIn(layers))
                Scan(upper, mount, depth: 0);
            Scan($"{layers}/tmp", "/tmp", depth: 0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The guest has exited, or has no view of its layers.
        }
        return [.. found.OrderBy(IsDisposable).Take(MaximalFolders)];

        void Scan(string path, string guestPath, int depth)
        {
            if (depth > MaximalDepth || guestPath is "/run" or "/var/cache" || (isRecipe && guestPath is "/tmp" or "/var/tmp"))
                return;
            // Held open, because the guest can replace it with a link at any moment.
            using FolderHandle? folder = FolderHandle.Open(path);
            if (folder is null)
                return;
            bool isTemporary = $"{guestPath}/".Contains("/tmp/", StringComparison.Ordinal);
            List<string> subfolders = [];
            foreach (FileSystemInfo entry in new DirectoryInfo(folder.PathOf("")).EnumerateFileSystemInfos().Take(entries))
            {
                entries--;
                if (entry.Name is "__pycache__" or ".cache" || (isTemporary && RuntimeFile().IsMatch(entry.Name)))
                    continue;
                if (entry is DirectoryInfo)
                    subfolders.Add(entry.Name);
                else if (HasData(entry, since))
                {
                    // A folder stands for its subfolders.
                    if (found.Add(guestPath) && guestPath != "/")
                        return;
                }
            }
            // A large cache must not use up the entries before the data is found.
            foreach (string name in subfolders.OrderBy(name => IsDisposable(Path.Join(guestPath, name))))
                Scan(folder.PathOf(name), Path.Join(guestPath, name), depth + 1);
        }
    }

    [GeneratedRegex("/te?mp(?=/|$)", RegexOptions.IgnoreCase)]
    private static partial Regex TemporaryFolder();

    [GeneratedRegex(
        @"^(hsperfdata_|\.java_pid|tomcat[.-]|jetty-|jna-|\.?dotnet|\.net$|NuGet|\.?npm|yarn--|tsx-|pymp-|pip-|_MEI|go-build)"
            + @"|^sess_|(^|[-_.])cache($|[-_.])|\.(pid|lock|lck|tmp|so)$"
    )]
    private static partial Regex RuntimeFile();

    // Other hidden folders can have a program's whole database.
    [GeneratedRegex(
        @"^/run(/|$)|/(te?mp|logs?|pids|sessions|templates_c|__pycache__|([^/]*[-_.])?caches?([-_.][^/]*)?"
            + @"|framework/views|tomcat[^/]*/work"
            + @"|\.(next|nuxt|npm|yarn|pm2|bundle|gem|gradle|m2|dotnet|aspnet|nuget|java|oracle_jre_usage|pki|fontconfig"
            + @"|gunicorn|turbo|vite|config/(configstore|matplotlib|chromium|google-chrome)))(/|$)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex DisposableFolder();

    // A log whose name is a number has the writes of a store such as LevelDB.
    [GeneratedRegex(
        @"(?<!^\d+)\.(log(\.\d+)?|pid|lock|lck|tmp|pyc|cache)$|^(\.\w*history|\.lesshst|\.viminfo|\.wget-hsts|nohup\.out)$"
    )]
    private static partial Regex DisposableFile();
}

using System.IO.Enumeration;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts;
using VersionManager.Guests.Registry;
using VersionManager.Storage;

namespace VersionManager.ProxyService.State;

/// <summary>The folder of everything that outlives the daemon.</summary>
/// <param name="Root">The folder's path, <c>/var/lib/vmproxy</c> by default.</param>
/// <param name="Log">The log of its state files; null for none.</param>
internal sealed record DataFolder(string Root, ILogger? Log = null)
{
    private const long LargestReserve = 256 << 20;

    /// <summary>Complete and verified releases: <c>APPLICATION/VERSION/{release.json, tree/}</c>.</summary>
    public string Releases => Path.Combine(Root, "releases");

    /// <summary>Releases that an operator is sending.</summary>
    public string Uploads => Path.Combine(Root, "uploads");

    /// <summary>Releases that are being fetched from another node.</summary>
    public string Incoming => Path.Combine(Root, "incoming");

    /// <summary>Guests' state: <c>APPLICATION/VERSION/</c>.</summary>
    public string Guests => Path.Combine(Root, "guests");

    /// <summary>Gateways' state, <c>APPLICATION/</c>, and their logs.</summary>
    public string Gateways => Path.Combine(Root, "gateway");

    /// <summary>The event journal.</summary>
    public string Events => Path.Combine(Root, "events");

    /// <summary>Whether state files are opened only to check them.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The path of a state file.</summary>
    public string File(string name) => Path.Combine(Root, "state", name);

    /// <summary>Whether the state files are saved, and which were damaged.</summary>
    public StateHealth Health { get; } = new(Path.Combine(Root, "state"), Path.Combine(Root, "gateway"), Log);

    /// <summary>A state file; it is not read yet.</summary>
    /// <param name="name">The file's name.</param>
    /// <param name="type">The content's JSON serialization.</param>
    /// <param name="format">The newest format that this daemon knows.</param>
    /// <param name="clock">The clock of repeated saves.</param>
    public RepeatingFile<T> Open<T>(string name, JsonTypeInfo<T> type, int format, TimeProvider clock)
        where T : class, IVersionedState => new(new StateFile<T>(File(name), type, format), clock, Health, IsReadOnly);

    /// <summary>The daemon's folders, which programs do not see that are confined.</summary>
    /// <param name="runFolder">The daemon's folder for sockets.</param>
    public IReadOnlyList<string> HiddenWith(string runFolder) =>
        [
            .. new[] { Root, WellKnown.DataFolder, "/etc/vmproxy", runFolder }
                .Select(Path.GetFullPath)
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>The bytes that a release may take of the folder's disk. A part of the disk is reserved for guests'
    /// state.</summary>
    public long Room => RoomAt(Root);

    /// <summary>The same for the disk of any folder.</summary>
    public static long RoomAt(string folder)
    {
        var disk = new DriveInfo(folder);
        return disk.AvailableFreeSpace - Math.Min(disk.TotalSize / 20, LargestReserve);
    }

    /// <summary>Where a version's state folders are.</summary>
    public VersionStorage StorageOf(ReleaseKey key) => new(key.Below(Guests));

    /// <summary>The folder that holds a version's state folders.</summary>
    public string StateOf(ReleaseKey key) => Path.Combine(key.Below(Guests), "state");

    /// <summary>The total length of the files in a version's state folders, which may change meanwhile.</summary>
    public long StateBytes(ReleaseKey key) => StorageOf(key).Folders.Sum(state => BytesIn(state.Path));

    /// <summary>The total length of the files below a folder, without following links.</summary>
    public static long BytesIn(string folder)
    {
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        try
        {
            return new FileSystemEnumerable<long>(folder, (ref entry) => entry.IsDirectory ? 0 : entry.Length, options).Sum();
        }
        catch (DirectoryNotFoundException)
        {
            return 0;
        }
    }

    /// <summary>Creates the missing folders, which only root may list.</summary>
    public DataFolder Create()
    {
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        // Gateways run as another user and reach their state through the folder.
        Make(Root, Private | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        foreach (string folder in new[] { Path.GetDirectoryName(File("x"))!, Releases, Uploads, Incoming, Guests })
            Make(folder, Private);
        return this;

        static void Make(string folder, UnixFileMode mode)
        {
            Directory.CreateDirectory(folder);
            // Also where an earlier daemon, or the umask, gave it another.
            System.IO.File.SetUnixFileMode(folder, mode);
        }
    }

    /// <summary>Locks the folder for one daemon, until the result is disposed of or the process ends.</summary>
    /// <exception cref="InvalidOperationException">Another daemon has the folder.</exception>
    public IDisposable Lock()
    {
        try
        {
            return StateLock.Take(File("lock"));
        }
        catch (IOException e)
        {
            throw new InvalidOperationException(
                $"Another vmproxy serves with the data folder {Root}. Stop it first, or give this one another (--state-folder).",
                e
            );
        }
    }
}

using System.Globalization;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Registry;

/// <summary>The folders of a guest on the node.</summary>
/// <param name="Options">The node's settings.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version.</param>
/// <param name="Slot">The guest's slot.</param>
internal sealed record GuestFolders(GuestOptions Options, string Application, Version Version, int Slot)
{
    /// <summary>The folder of what outlasts the guest: its state and its log.</summary>
    public string Lasting => Lasts(Options, Application, Version);

    /// <summary>The folder of what ends with the guest: its root, and what its driver writes down.</summary>
    public string Bundle => Path.Combine(Options.RunFolder, "guests", Slot.ToString(CultureInfo.InvariantCulture));

    /// <summary>An empty folder on which the guest's root is mounted; only processes of the guest see the mount.</summary>
    public string MountPoint => Path.Combine(Bundle, "mnt");

    /// <summary>The version's state folders.</summary>
    public VersionStorage Storage => new(Lasting);

    /// <summary>The folder of the guest's granted sockets, which the host's users can enter. It ends with the guest.</summary>
    public string Sockets => SocketsOf(Options.RunFolder, Slot);

    /// <summary>The folder of the guest's scratch folders. It ends with the guest.</summary>
    public string Scratch => Path.Combine(Options.DataFolder, "scratch", Slot.ToString(CultureInfo.InvariantCulture));

    /// <summary>The guest's standard output and error.</summary>
    public string Log => Path.Combine(Lasting, "log");

    /// <summary>The folder that has the sockets of all guests.</summary>
    public static string SocketsIn(string runFolder) => Path.GetFullPath(Path.Combine(runFolder, "sockets"));

    /// <summary>The folder in which 0.5.0 mounted active versions' state, and to which it linked their data paths.</summary>
    public static string ViewsIn(string runFolder) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(runFolder)) + "-data";

    /// <inheritdoc cref="Sockets"/>
    public static string SocketsOf(string runFolder, int slot) =>
        Path.Combine(SocketsIn(runFolder), slot.ToString(CultureInfo.InvariantCulture));

    /// <summary>The state folders of any version.</summary>
    public static VersionStorage StorageOf(GuestOptions options, string application, Version version) =>
        new(Lasts(options, application, version));

    /// <summary>The folder behind the state path number <paramref name="index"/> of a release.</summary>
    public static string State(GuestOptions options, string application, Version version, int index) =>
        Path.Combine(Lasts(options, application, version), "state", index.ToString(CultureInfo.InvariantCulture));

    /// <summary>
    /// Whether all state folders of a release are on this node. A version that never ran here has none; should it run later, a
    /// migration finds them where it finds any other version's.
    /// </summary>
    public static bool HaveState(GuestOptions options, ReleaseManifest manifest) =>
        Enumerable
            .Range(0, manifest.State.Count)
            .All(i => Directory.Exists(State(options, manifest.Application, manifest.Version, i)));

    /// <summary>The folders of every slot that has a bundle, whoever knows its guest.</summary>
    public static IReadOnlyList<GuestFolders> Find(GuestOptions options)
    {
        string bundles = Path.Combine(options.RunFolder, "guests");
        return Directory.Exists(bundles)
            ?
            [
                .. from folder in Directory.EnumerateDirectories(bundles)
                let slot = int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                    ? number
                    : 0
                where slot > 0
                select new GuestFolders(options, "", new Version(0, 0), slot),
            ]
            : [];
    }

    /// <summary>Makes the folders; a state folder that is new belongs to the release's user.</summary>
    public void Create(ReleaseManifest manifest, HostUser user)
    {
        Close(Path.Combine(Options.RunFolder, "guests"));
        Directory.CreateDirectory(MountPoint);
        CloseState(Options);
        for (int i = 0; i < manifest.State.Count; i++)
        {
            if (Storage.Find(i) is not null)
                continue;
            string state = Storage.Location(i);
            // On a granted disk, the folder may have been seeded.
            if (!Directory.Exists(state) || !Directory.EnumerateFileSystemEntries(state).Any())
                ProcessCalls.ChangeOwner(Directory.CreateDirectory(state).FullName, user.Id, user.Group);
            Storage.Adopt(i);
        }
    }

    /// <summary>Deletes what ends with the guest.</summary>
    public void DeleteBundle()
    {
        FolderTree.Delete(Sockets);
        FolderTree.Delete(Scratch);
        if (!Directory.Exists(Bundle))
            return;
        // The mount point goes first, and not recursively: where a root is still mounted on it that fails, and the root is
        // spared.
        if (Directory.Exists(MountPoint))
            Directory.Delete(MountPoint);
        Directory.Delete(Bundle, recursive: true);
    }

    /// <summary>The folder that holds what outlasts the guests of every version of an application.</summary>
    public static string Versions(GuestOptions options, string application) =>
        Path.Combine(options.DataFolder, "guests", application);

    /// <summary>Keeps the host's users out of what guests leave: a program there that runs as its owner would make them root.
    /// Guests do not come by this way.</summary>
    public static void CloseState(GuestOptions options) => Close(Path.Combine(options.DataFolder, "guests"));

    private static void Close(string folder)
    {
        Directory.CreateDirectory(folder);
        File.SetUnixFileMode(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private static string Lasts(GuestOptions options, string application, Version version) =>
        Path.Combine(Versions(options, application), version.ToString());
}

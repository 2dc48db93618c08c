using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.Storage;

namespace VersionManager.Guests.Launch;

/// <summary>
/// The root file system that a release brings along as an archive, so that it needs no program and no library of its node. It is
/// unpacked once, beside the release's files, and goes with them.
/// </summary>
internal static class ReleaseRoot
{
    // Only root may enter this folder: an image's setuid programs, devices and writable folders are not for the node's users.
    private const string Unpacked = "unpacked";
    private const string Root = "root";

    // A shadow and the real guest of a version share the root.
    private static readonly KeyedLock<string> Unpacking = new();

    /// <summary>The folder of the unpacked root; null where the guest has its node's.</summary>
    public static string? FolderOf(GuestSpec spec) =>
        spec.Manifest.Root is null ? null : Path.Combine(Beside(spec, Unpacked), Root);

    /// <summary>The folder in which the release's <c>usr</c> is unpacked; null if it has none.</summary>
    public static string? UsrOf(GuestSpec spec) => spec.Manifest.Usr is null ? null : Path.Combine(Beside(spec, Unpacked), Root);

    /// <summary>Unpacks the root of a release if it has one, and nobody has done so yet.</summary>
    /// <exception cref="GuestException">The archive cannot be unpacked, or not within <paramref name="timeout"/>.</exception>
    public static async Task UnpackAsync(GuestSpec spec, ToolRunner tools, TimeSpan timeout, CancellationToken cancellation)
    {
        if ((FolderOf(spec) ?? UsrOf(spec)) is not { } folder)
            return;
        using IDisposable unpacking = await Unpacking.EnterAsync(folder, cancellation);
        if (Directory.Exists(folder))
            return;
        string staging = Beside(spec, Root + ".new");
        FolderTree.Delete(staging);
        try
        {
            DirectoryInfo root = Directory.CreateDirectory(staging, (UnixFileMode)0b111_000_000).CreateSubdirectory(Root);
            await new RootArchive(spec, tools).ExtractAsync(root.FullName, timeout, cancellation);
            FolderSync.FlushFileSystem(staging);
            DurableRename.Folder(staging, Beside(spec, Unpacked));
        }
        finally
        {
            FolderTree.Delete(staging);
        }
    }

    /// <summary>Deletes the root that 139efe0 unpacked, in which every folder named <c>dev</c> is empty. The version must have no
    /// running guest.</summary>
    public static void DeleteLegacy(GuestSpec spec) => FolderTree.Delete(Beside(spec, Root));

    /// <summary>The user that runs the release: of its own root if it has one, and else of the node.</summary>
    /// <exception cref="GuestException">There is no such user.</exception>
    public static HostUser RequireUser(GuestSpec spec, GuestOptions options)
    {
        if (spec.Manifest.HasOwnUser())
            return RequireOwnUser(spec.Manifest.Application, options);
        string name = spec.Manifest.User;
        if (RootAccounts.Find(FolderOf(spec) ?? "/", name) is { } user)
            return new HostUser(user.Name ?? name, user.Id, user.Group, user.Home, user.Groups);
        throw new GuestException(
            ProblemCode.GuestFailed,
            spec.Manifest.Root is null
                ? $"'user' is '{name}', and this node has no such user. Create it on the node, or name another in release.json."
                : $"'user' is '{name}', and the release's root has no such user. Name one of its /etc/passwd in release.json."
        );
    }

    private static HostUser RequireOwnUser(string application, GuestOptions options)
    {
        GuestAccount own = ApplicationUser.Of(application);
        string guests = Path.Combine(options.DataFolder, "guests");
        string? other = (Directory.Exists(guests) ? Directory.GetDirectories(guests) : [])
            .Select(folder => ApplicationUser.Of(Path.GetFileName(folder)))
            .Where(user => user.Id == own.Id)
            .Select(user => user.Name)
            .Append(RootAccounts.Find("/", FormattableString.Invariant($"{own.Id}"))?.Name ?? own.Name)
            .FirstOrDefault(name => name != own.Name);
        return other is null
            ? new HostUser(own.Name!, own.Id, own.Group, own.Home, own.Groups)
            : throw new GuestException(
                ProblemCode.GuestFailed,
                $"The user {own.Name} would have the id of {other}. Make the release with -User, or rename the application."
            );
    }

    private static string Beside(GuestSpec spec, string name) => Path.Combine(Path.GetDirectoryName(spec.ReleaseTree)!, name);
}

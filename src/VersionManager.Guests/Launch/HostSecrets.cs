using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Launch;

/// <summary>The host's files by which somebody could pass for the host or for one of its users. Guests see the host's other
/// files, and root of a guest reads all of them.</summary>
internal static class HostSecrets
{
    private static readonly string[] KeyFolders = [".ssh", ".gnupg"],
        Files = ["krb5.keytab", "shadow", "shadow-", "gshadow", "gshadow-"];

    /// <summary>The folders of users' keys, except those of <paramref name="user"/>, as whom the release runs.</summary>
    public static IEnumerable<string> KeyFoldersBeside(string user) =>
        HostUser
            .ReadHomes()
            .Where(home => home.User != user || user == "root")
            .SelectMany(home => KeyFolders.Select(folder => Path.Combine(home.Folder, folder)))
            .Append("/etc/wireguard")
            .Where(Directory.Exists);

    /// <summary>Takes the host's own keys and its users' passwords out of a guest's root, which is an overlay: the host's files
    /// stay as they are. All of these are in folders that only root can change.</summary>
    /// <param name="root">The guest's root, seen from the node.</param>
    public static void RemoveFrom(string root)
    {
        foreach (string file in FilesIn(root))
        {
            if (Path.GetFileName(file) is "shadow" or "gshadow")
                File.WriteAllText(file, WithoutPasswords(File.ReadAllText(file)));
            else
                File.Delete(file);
        }
    }

    /// <summary>Whether the files' own modes keep a user out, so that its guest needs no <see cref="RemoveFrom"/>.</summary>
    public static bool AreClosedTo(HostUser user, string root) =>
        user.Id != 0
        && !FilesIn(root).Any(AccessLists.Exists)
        && FilesIn(root)
            .Select(file => FileStatus.Read(file, followsLink: false))
            .OfType<FileStatus>()
            .All(file =>
                file.User != user.Id
                && !file.Mode.HasFlag(UnixFileMode.OtherRead)
                && !(file.Mode.HasFlag(UnixFileMode.GroupRead) && user.Groups.Contains(file.Group))
            );

    /// <summary>The same accounts, to which no password leads.</summary>
    internal static string WithoutPasswords(string shadow) =>
        string.Join(
            '\n',
            shadow.Split('\n').Select(line => line.Split(':', 3) is [var name, _, var rest] ? $"{name}:*:{rest}" : line)
        );

    private static string[] FilesIn(string root)
    {
        string keys = RootedPath.Resolve(root, "/etc/ssh");
        return
        [
            .. Directory.Exists(keys) ? Directory.GetFiles(keys, "ssh_host_*_key") : [],
            .. Files.Select(name => RootedPath.Resolve(root, "/etc/" + name)).Where(File.Exists),
        ];
    }
}

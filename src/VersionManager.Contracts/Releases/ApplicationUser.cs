using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace VersionManager.Contracts.Releases;

/// <summary>The unprivileged user that each application has to itself. It exists only in the application's guests.</summary>
/// <remarks>Its id follows from the application's name, so it is the same on all nodes, as a network file system needs.</remarks>
public static class ApplicationUser
{
    /// <summary>A release's <c>user</c> that stands for it. A daemon that does not know it rejects the release.</summary>
    public const string Marker = "@application";

    // Above the ranges of useradd, subordinate ids and systemd's containers, and below systemd's reserved ids at 0x7FFE0000.
    private const uint FirstId = 0x7000_0000,
        Ids = 0x0FFE_0000;

    /// <summary>Whether a release runs as this user.</summary>
    public static bool HasOwnUser(this ReleaseManifest release) => release.User == Marker;

    /// <summary>The release's <c>user</c> as its guest's <c>/etc/passwd</c> has it.</summary>
    public static string UserName(this ReleaseManifest release) =>
        release.HasOwnUser() ? NameOf(release.Application) : release.User;

    /// <summary>Whether the release has a file that only its owner or group can read or run. On a node, that is root.</summary>
    public static bool HasPrivateFiles(this ReleaseManifest release) =>
        release.Files.Select(file => (int)FileModes.Of(file)).Any(mode => ((mode >> 6) & ~mode & 0b101) != 0);

    /// <summary>The user of an application. Its group has the same name and id.</summary>
    public static GuestAccount Of(string application)
    {
        uint id = FirstId + (BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(application))) % Ids);
        string name = "vm-" + application;
        if (name.Length > ReleaseRules.MaximalNameLength)
            name = FormattableString.Invariant($"{name[..23]}_{id:x8}");
        return new GuestAccount(name, id, id, "/var/lib/" + name, [id]);
    }

    private static string NameOf(string application) => Of(application).Name!;
}

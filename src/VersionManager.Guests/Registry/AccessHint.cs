using VersionManager.Contracts.Releases;

namespace VersionManager.Guests.Registry;

/// <summary>Names the fix for an application that has failed on a file that its guest does not let it use.</summary>
internal static class AccessHint
{
    /// <summary>Text to append to the application's last output; empty if that has no such error.</summary>
    public static string For(ReleaseManifest release, string output)
    {
        const string Folders =
            "For pid files, caches and logs, name the folder in the release's Scratch (New-AppRelease -Scratch tmp); for data, "
            + "in its State.";
        if (Has("EROFS") || Has("read-only file system"))
            return $" The release's files in {release.Path} are read-only. {Folders}";
        if (release.HasOwnUser() && (Has("EACCES") || Has("EPERM") || Has("permission denied") || Has("operation not permitted")))
            return $" It runs as the unprivileged user {release.UserName()}. {Folders} "
                + "Grant the host's files with Set-AppFolder, or choose another user with -User.";
        return "";

        bool Has(string error) => output.Contains(error, StringComparison.OrdinalIgnoreCase);
    }
}

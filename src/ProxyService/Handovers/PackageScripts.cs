using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Processes;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Tells a package's stop of an imported unit from the operator's. The package of the imported programs must not stop a
/// version that runs others, which would be down for the length of an <c>apt full-upgrade</c>.</summary>
internal static class PackageScripts
{
    /// <summary>Whether a release runs the same programs of the host as the imported one.</summary>
    public static bool HaveSamePrograms(ReleaseManifest imported, ReleaseManifest other) =>
        other.ProgramArchive is null
        && other
            .Environment.Keys.Union(imported.Environment.Keys)
            .Where(name => name.EndsWith("_BIN", StringComparison.Ordinal))
            .All(name => FolderOf(imported, name) == FolderOf(other, name));

    /// <summary>Whether a maintainer script of dpkg is waiting for systemctl.</summary>
    public static bool IsCalling() => ProcessStatus.Ids().Any(IsCalling);

    private static string FolderOf(ReleaseManifest release, string name) =>
        release.Environment.GetValueOrDefault(name, "/usr/bin");

    private static bool IsCalling(int id)
    {
        string process = FormattableString.Invariant($"/proc/{id}");
        try
        {
            // Any user can give a setuid program that name and variable, but not that file or root's real id.
            return Path.GetFileName(new FileInfo(process + "/exe").LinkTarget) is "systemctl" or "systemctl (deleted)"
                && File.ReadAllText(process + "/status").Contains("\nUid:\t0\t", StringComparison.Ordinal)
                && File.ReadAllText(process + "/cmdline").Split('\0').Intersect(["start", "stop", "restart", "try-restart"]).Any()
                && File.ReadAllText(process + "/environ").Contains("DPKG_MAINTSCRIPT_NAME=", StringComparison.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}

using VersionManager.Fleet.Install;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Deployments;

/// <summary>The keys that a generated deployment file names. An operator's applications share them, as they may share
/// nodes.</summary>
internal static class DeploymentKeys
{
    public const string FleetKey = "vm-fleet.pem",
        Publisher = "vm-publisher";

    /// <summary>Creates the keys that the folder lacks, and reports each new file.</summary>
    public static void Ensure(string folder, Action<string> created)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(folder);
        else
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        string publisher = Path.Combine(folder, Publisher),
            fleet = Path.Combine(folder, FleetKey);
        if (!File.Exists(publisher) && !File.Exists(publisher + ".pub"))
        {
            SshKeygen.Generate(publisher);
            created(publisher);
        }
        if (FleetKeys.Ensure(fleet))
            created(fleet);
    }
}

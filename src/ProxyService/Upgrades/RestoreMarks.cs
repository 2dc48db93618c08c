using VersionManager.Contracts;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Detects that a version's files were changed while its unit was stopped, also across a reboot.</summary>
/// <remarks>The file <c>stopped</c> in the version's folder has the time of the stop. The next boot deletes it, or renames it to
/// <c>restored</c>.</remarks>
internal sealed class RestoreMarks(DataFolder data, ToolRunner tools)
{
    /// <summary>Call this once the application's servers have exited.</summary>
    public void NoteStop(string application)
    {
        foreach ((ReleaseKey key, _) in VersionStorage.FindAll(data.Guests).Where(each => each.Key.Application == application))
        {
            try
            {
                AtomicFile.Write(FileOf(key, "stopped"), []);
            }
            catch (IOException)
            {
                // The disk is full. The comparison before a rollback still finds what a restore has changed.
            }
        }
    }

    /// <summary>Call this before a version's server can write again.</summary>
    public async Task NoteBootAsync(ReleaseKey key, CancellationToken cancellation)
    {
        string stopped = FileOf(key, "stopped");
        if (!File.Exists(stopped))
            return;
        if (await HasChangedAsync(key, data.StorageOf(key).Folders.Select(state => state.Path), cancellation))
            DurableRename.File(stopped, FileOf(key, "restored"));
        else
            File.Delete(stopped);
    }

    /// <summary>Whether anything in some folders has changed since the version's stop. A restore can keep the files'
    /// modification times, but not those of their inodes.</summary>
    public async Task<bool> HasChangedAsync(ReleaseKey key, IEnumerable<string> folders, CancellationToken cancellation)
    {
        string[] existing = [.. folders.Where(Directory.Exists)];
        if (existing is [])
            return false;
        string[] arguments = [.. existing, "-cnewer", FileOf(key, "stopped"), "-print", "-quit"];
        return (await tools.RunAsync("find", arguments, cancellation: cancellation)).Output != "";
    }

    public bool IsRestored(ReleaseKey key) => File.Exists(FileOf(key, "restored"));

    public void Forget(ReleaseKey key) => File.Delete(FileOf(key, "restored"));

    private string FileOf(ReleaseKey key, string name) => Path.Combine(data.StorageOf(key).Root, name);
}

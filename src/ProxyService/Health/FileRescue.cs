using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Guests.Launch;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Health;

/// <summary>Saves the files that a version has only in memory. A failed gate or a peer's tombstone stops a version without
/// asking an operator, and a command's check misses a node that does not respond in time.</summary>
internal sealed class FileRescue(
    StorageCheck storage,
    IGuestHost guests,
    DataFolder data,
    TimeProvider clock,
    ILogger<StorageCheck> log
)
{
    private const string Prefix = "unsaved-";

    // Removing the daemon keeps what is in this folder.
    private string Root => Path.Combine(data.Root, "shared");

    /// <summary>A sentence for each folder that an operator has yet to look at.</summary>
    public IEnumerable<string> Warnings =>
        from application in Directory.Exists(Root) ? Directory.GetDirectories(Root) : []
        from folder in Directory.GetDirectories(application, Prefix + "*")
        select $"{folder} has the files that a stopped version wrote outside its folders. Take what you need, then delete it.";

    /// <summary>Runs <paramref name="stop"/>, and then copies the stopped guest's files to the disk.</summary>
    public async Task StopAsync(ReleaseKey key, Func<Task> stop)
    {
        DateTimeOffset? since = storage.ServingSince(key);
        using HeldFiles? files = since is null ? null : Hold();
        await stop();
        if (files is null)
            return;
        string name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{key.Version}-{clock.GetUtcNow():yyyyMMddTHHmmss}");
        string target = Path.Combine(Root, key.Application, name);
        try
        {
            Directory.CreateDirectory(Root, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            // The active version needs the disk too.
            if (files.Save(since!.Value, target, data.Room / 2) is var (copied, leftOut) && copied + leftOut > 0)
                Report($"Of the files outside its folders, {copied} are saved in {target}, and {leftOut} could not be.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Report($"The files outside its folders were not all saved in {target}. {error.Message}");
        }

        // A full or read-only disk must not keep a version running.
        HeldFiles? Hold()
        {
            try
            {
                return guests.HoldFiles(key);
            }
            catch (IOException error)
            {
                Report($"The files outside its folders cannot be saved. {error.Message}");
                return null;
            }
        }

        void Report(string text) => HealthLog.StorageWarning(log, key.Application, key.Version, TerminalText.EscapeLine(text));
    }
}

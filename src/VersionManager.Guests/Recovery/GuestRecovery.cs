using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Recovery;

/// <summary>Protects running guests that a starting daemon has no record of. It never kills one.</summary>
internal sealed class GuestRecovery(
    GuestOptions options,
    GuestTable table,
    Func<GuestSpec, GuestSpec> grant,
    TimeProvider time,
    ILogger log
)
{
    /// <summary>Rebuilds the missing records of running guests, and shuts down the guests that cannot be identified.</summary>
    /// <returns>The slots that still have no record. No application runs in them.</returns>
    /// <exception cref="GuestException">An unidentified guest is still running. Starting its version again would put two
    /// processes on the same data.</exception>
    public async Task<IReadOnlyList<GuestFolders>> RebuildRecordsAsync(CancellationToken cancellation)
    {
        foreach (GuestFolders folders in GuestFolders.Find(options))
        {
            if (table.Guests.Any(guest => guest.Slot == folders.Slot && guest.Record.Process?.IsAlive() == true))
                continue;
            if (LiveGuest.Find(folders) is not { } live || TryRestore(folders, live) is not { } reason)
                continue;
            GuestLog.Unknown(log, folders.Slot, reason);
            if (!await ShutDownAsync(live, cancellation))
                throw new GuestException(
                    ProblemCode.GuestFailed,
                    $"The guest in slot {folders.Slot} (process {live.Process.Id}) cannot be identified: {reason} "
                        + "It was left running. Restore state/guests.json or stop its application, then start the daemon again."
                );
        }
        foreach (Guest guest in table.Guests)
            guest.HasFirstAgent = HasFirstAgent(guest.Folders);
        return [.. GuestFolders.Find(options).ExceptBy(table.Guests.Select(guest => guest.Slot), folders => folders.Slot)];
    }

    private static bool HasFirstAgent(GuestFolders folders)
    {
        try
        {
            return StoredPlan.Read(Path.Combine(folders.Bundle, "plan.json")).HasFirstAgent;
        }
        catch (Exception error) when (error is IOException or JsonException)
        {
            // A guest that has exited has no plan.
            return false;
        }
    }

    /// <returns>Null on success, otherwise why the record cannot be rebuilt.</returns>
    private string? TryRestore(GuestFolders folders, LiveGuest live)
    {
        string path = Path.Combine(folders.Bundle, "plan.json");
        try
        {
            var plan = StoredPlan.Read(path);
            table.Restore(
                grant(plan.ToSpec(live.Isolation)),
                folders.Slot,
                live.Process,
                File.GetLastWriteTimeUtc(path),
                plan.HasIp6
            );
            return null;
        }
        catch (Exception error) when (error is IOException or JsonException or ReleaseFormatException or GuestException)
        {
            return error.Message;
        }
    }

    private async Task<bool> ShutDownAsync(LiveGuest guest, CancellationToken cancellation)
    {
        if (guest.Application.Count == 0)
            return false;
        // The agent is not signalled, because it would kill an application that needs more than 10 s to save.
        foreach (NodeProcess process in guest.Application)
            process.Terminate();
        Task exited = Task.WhenAll(guest.Application.Select(process => process.WaitAsync()));
        await Task.WhenAny(exited, Task.Delay(options.RecoveryStopTimeout, time, cancellation));
        cancellation.ThrowIfCancellationRequested();
        return exited.IsCompleted;
    }
}

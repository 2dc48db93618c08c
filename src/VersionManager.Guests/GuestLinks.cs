using VersionManager.Contracts;
using VersionManager.Guests.Links;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Tools;

namespace VersionManager.Guests;

/// <summary>The links of the guests that run.</summary>
internal sealed class GuestLinks(ToolRunner tools, TimeProvider time)
{
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.MaxValue);

    private readonly LinkKeeper _keeper = new(tools);

    /// <summary>Puts a guest's link up anew, at growing intervals, until <paramref name="boot"/> is over. Another program may
    /// flush the link's rules meanwhile, and <see cref="RepairAsync"/> leaves guests alone that are booting.</summary>
    public async Task KeepWhileAsync(Guest guest, Task boot, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            await Task.WhenAny(boot, Task.Delay(Backoff.After(attempt), time, cancellation));
            if (boot.IsCompleted)
                break;
            await guest.Link.ConfigureAsync(tools, cancellation);
        }
        await boot;
    }

    /// <summary>Puts back what another program removed or changed of the guests' links.</summary>
    /// <param name="guests">The node's guests.</param>
    /// <param name="end">Ends a guest whose link is gone.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>What was put back, each as operators know it; empty where all was well.</returns>
    public async Task<IReadOnlyList<string>> RepairAsync(
        IReadOnlyList<Guest> guests,
        Func<Guest, Task> end,
        CancellationToken cancellation
    )
    {
        // Who holds a gate makes that guest's link, or removes it.
        Guest[] held = [.. guests.Where(guest => guest.Gate.Wait(0, CancellationToken.None))];
        try
        {
            Guest[] linked =
            [
                .. held.Where(guest => guest.Stage >= GuestStage.Booted && guest.Record.Process?.IsAlive() == true),
            ];
            LinkRepair repair = await _keeper.RepairAsync([.. linked.Select(guest => guest.Link)], cancellation);
            foreach (Guest cut in linked.Where(guest => repair.Gone.Contains(guest.Link)))
            {
                cut.EndReason ??= $"Its link {cut.Link.Name} was removed from the node.";
                await end(cut);
            }
            return repair.Restored;
        }
        finally
        {
            foreach (Guest guest in held)
                guest.Gate.Release();
        }
    }
}

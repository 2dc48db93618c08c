using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Hosting;

/// <summary>Finds the guest of a version.</summary>
internal static class LiveGuests
{
    /// <summary>The guest of a version, which has at most one; null for none.</summary>
    public static GuestInfo? Of(this IEnumerable<GuestInfo> guests, ReleaseKey key) =>
        guests.FirstOrDefault(guest => guest.Application == key.Application && guest.Version == key.Version);

    /// <summary>Whether a version has a guest that has not ended.</summary>
    public static bool HasLiveGuest(this IGuestHost guests, ReleaseKey key) =>
        guests.All.Of(key) is { State: not GuestState.Failed };
}

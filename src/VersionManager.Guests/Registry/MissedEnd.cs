namespace VersionManager.Guests.Registry;

/// <summary>Why a guest does not go on that an earlier daemon left.</summary>
internal static class MissedEnd
{
    /// <summary>The reason, as a sentence.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="ranUntilNow">Whether the guest still ran when this daemon started, and was ended for the host's other
    /// address.</param>
    /// <param name="address">The host's address now.</param>
    public static string ReasonOf(Guest guest, bool ranUntilNow, string address) =>
        ranUntilNow ? $"The host had the address {guest.Record.Address}, and has {address} now."
        : guest.Record.Process?.IsOfEarlierBoot() == true ? "The host was restarted."
        : $"It exited while no daemon ran; the end of its log may say why. {guest.LastOutput()}";
}

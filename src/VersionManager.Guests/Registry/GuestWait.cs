using VersionManager.Contracts.Control;

namespace VersionManager.Guests.Registry;

/// <summary>Waits for something that a guest does, but no longer than the guest lives.</summary>
internal static class GuestWait
{
    /// <summary>Why a guest ended: what its agent said, and the application's last output.</summary>
    public static string WhyEnded(Guest guest) =>
        $"{guest.EndReason ?? "The guest exited by itself."} {guest.LastOutput()}".Trim();

    /// <summary>Awaits <paramref name="work"/>.</summary>
    /// <exception cref="GuestException">The guest ended first, or did not <paramref name="what"/> within
    /// <paramref name="timeout"/>.</exception>
    public static async Task BeforeEndAsync(
        Guest guest,
        Task work,
        TimeSpan timeout,
        string what,
        TimeProvider time,
        string? advice = null
    )
    {
        using var late = new CancellationTokenSource();
        Task first = await Task.WhenAny(work, guest.Ended, Task.Delay(timeout, time, late.Token));
        await late.CancelAsync();
        if (first == work)
            await work;
        else if (first == guest.Ended)
            throw new GuestException(ProblemCode.GuestFailed, WhyEnded(guest));
        else
        {
            string?[] parts = [$"The guest did not {what} within {timeout.TotalSeconds:0.#} s.", advice, guest.LastOutput()];
            throw new GuestException(ProblemCode.DeadlineExceeded, string.Join(' ', parts.OfType<string>()).Trim());
        }
    }
}

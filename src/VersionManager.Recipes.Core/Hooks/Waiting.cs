using System.Diagnostics;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hooks;

/// <summary>Waits for what a server does in the background.</summary>
public static class Waiting
{
    /// <summary>Polls a condition, which takes at most half of the time.</summary>
    /// <exception cref="HookException">The timeout has expired. The message starts with <paramref name="failure"/>.</exception>
    public static void Until(Func<bool> condition, TimeSpan timeout, string failure)
    {
        long start = Stopwatch.GetTimestamp();
        for (long attempt = start; !condition(); attempt = Stopwatch.GetTimestamp())
        {
            if (Stopwatch.GetElapsedTime(start) > timeout)
                throw new HookException($"{failure} after {timeout.TotalSeconds:0} s. See {FrontEnd.Current.Log}.");
            Thread.Sleep(Stopwatch.GetElapsedTime(attempt) + TimeSpan.FromMilliseconds(50));
        }
    }
}

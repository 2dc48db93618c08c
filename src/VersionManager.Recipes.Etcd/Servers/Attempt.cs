using System.Diagnostics;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>Runs steps that may fail while a member starts or has no quorum.</summary>
internal static class Attempt
{
    /// <summary>Returns the cause of the failure, or null after a success.</summary>
    public static string? Failure(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            return error.Message;
        }
    }

    public static bool Succeeds(Action action) => Failure(action) is null;

    /// <summary>Tries at least once. The error is <paramref name="failure"/>, followed by the last cause.</summary>
    public static void Require(Action action, string failure, int seconds = 0)
    {
        string? cause = null;
        if (!Until(() => (cause = Failure(action)) is null, seconds))
            throw new HookException($"{failure} {cause}");
    }

    /// <summary>Polls often at first, because clients may be waiting.</summary>
    public static bool Until(Func<bool> condition, int seconds = int.MaxValue)
    {
        var clock = Stopwatch.StartNew();
        while (!condition())
        {
            if (clock.Elapsed.TotalSeconds >= seconds)
                return false;
            Thread.Sleep((int)Math.Min(2 + (clock.ElapsedMilliseconds / 50), 200));
        }
        return true;
    }
}

using System.Diagnostics;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Collations;

/// <summary>
/// What the hooks know of a repair before the start. The daemon kills a guest that does not become healthy in time, but lets
/// clients wait for the activate hook. So the health hook succeeds during a repair, and the activate hook waits for its end.
/// </summary>
internal static class RepairStatus
{
    /// <summary>Has the private server's socket. It exists until the real server accepts connections.</summary>
    public const string Folder = $"{Options.Sockets}/repair";

    /// <summary>Holds what the operator must correct.</summary>
    public const string ProblemFile = $"{Folder}/problem";

    /// <summary>Exists from just before the real server is started.</summary>
    public const string DoneFile = $"{Folder}/done";

    /// <summary>Holds the guest's warning about its libraries, if any.</summary>
    public const string WarningFile = $"{Options.Sockets}/libraries-warning";

    /// <summary>Exists once the libraries have changed under the running server.</summary>
    public const string UnsuitedFile = $"{Options.Sockets}/libraries-changed";

    /// <summary>The exit status with which the activate hook asks to be run again.</summary>
    public const int StillStarting = 75;

    // A hook of the version's role has run, so the daemon's startup timeout is over.
    private const string RegisteredFile = $"{Options.Sockets}/registered";

    public static bool IsOpen => Directory.Exists(Folder);

    /// <summary>Returns whether a repair takes the place of the server.</summary>
    /// <exception cref="HookException">It needs the operator.</exception>
    public static bool CheckHealth(Options options)
    {
        if (Files.ReadOrEmpty(WarningFile) is [_, ..] warning)
        {
            if (File.Exists(UnsuitedFile) && !LibraryWatch.IsAccepted(options, CollationDecision.IndexesNotRebuilt))
                throw new HookException(warning);
            options.Hook.Warn(warning);
        }
        if (File.Exists(RegisteredFile))
            AssertNoProblem();
        return IsOpen;
    }

    public static void Register() => File.WriteAllText(RegisteredFile, "");

    /// <summary>Waits until the real server accepts connections. Returns false shortly before the hook would time out.</summary>
    /// <exception cref="HookException">The repair needs the operator.</exception>
    public static bool Await(Hook hook)
    {
        if (!IsOpen)
            return true;
        Register();
        for (var waited = Stopwatch.StartNew(); IsOpen; Thread.Sleep(20))
        {
            AssertNoProblem();
            if (waited.Elapsed.TotalMinutes > 4)
            {
                hook.Print($"The indexes are being rebuilt for a changed sort order. See {FrontEnd.Current.Log}.");
                return false;
            }
        }
        return true;
    }

    public static void End() => Files.DeleteFolder(Folder);

    private static void AssertNoProblem()
    {
        if (Files.ReadOrEmpty(ProblemFile) is [_, ..] problem)
            throw new HookException(RawText.Decode(problem));
    }
}

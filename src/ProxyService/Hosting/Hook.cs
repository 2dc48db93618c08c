using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Guests.Model;

namespace VersionManager.ProxyService.Hosting;

/// <summary>One run of a release's hook.</summary>
/// <param name="Release">The release that has the hook.</param>
/// <param name="Name">The hook's name in <c>release.json</c>.</param>
/// <param name="Timeout">When the hook is killed.</param>
internal sealed record Hook(ReleaseKey Release, string Name, TimeSpan Timeout)
{
    /// <summary>The guest that runs it. A shadow's guest has another key than its release.</summary>
    public ReleaseKey Guest { get; init; } = Release;

    /// <summary>The command line; null to look it up in the release.</summary>
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>False on members that skip the hooks in <c>migration.oncePerFleet</c>.</summary>
    public bool IsCoordinator { get; init; } = true;

    public IReadOnlyDictionary<string, string> Variables { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The older version whose state and address the hook gets in further variables.</summary>
    public Version? Predecessor { get; init; }

    /// <summary>The hook's standard input.</summary>
    public string? Input { get; init; }

    /// <summary>The agent stops the previous command of this name before it starts the hook, also across daemon
    /// restarts.</summary>
    public CommandIdentity? Identity { get; init; }

    public Action<CommandProgress>? Progress { get; init; }

    /// <summary>Gets the result of <see cref="HookRunner.RunAsync"/>, also that of a failure.</summary>
    public Action<CommandResult>? Ended { get; init; }

    public HookWording Wording { get; init; } = new($"The {Name} hook of {Release} exited with status", HookOutput.LongestNote);
}

/// <summary>The message of a hook that failed.</summary>
/// <param name="Failed">The words before the exit status.</param>
/// <param name="LongestLine">How much of the hook's last line follows.</param>
/// <param name="TimedOut">The whole message after a timeout; null for the usual one.</param>
internal sealed record HookWording(string Failed, int LongestLine = 300, string? TimedOut = null)
{
    public string Of(CommandResult result) =>
        result.TimedOut && TimedOut is not null
            ? TimedOut
            : $"{Failed} {result.ExitCode}: {HookOutput.LastLine(result, LongestLine)}";
}

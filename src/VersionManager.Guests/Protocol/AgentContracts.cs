using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;

namespace VersionManager.Guests.Protocol;

/// <summary>What a guest's agent must know of its guest: <c>GET /v1/guest/spec</c>.</summary>
internal sealed record AgentSpec
{
    public required string Application { get; init; }

    public required Version Version { get; init; }

    /// <summary>The host's name, which is the guest's too.</summary>
    public required string HostName { get; init; }

    /// <summary>The release tree.</summary>
    public required string Path { get; init; }

    /// <summary>The application's working folder; null for <see cref="Path"/>.</summary>
    public string? WorkingFolder { get; init; }

    /// <summary>Whether a missing working folder is created, as container engines do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CreatesWorkingFolder { get; init; }

    public required IReadOnlyList<string> Start { get; init; }

    /// <summary>The release's worker; null for none.</summary>
    public IReadOnlyList<string>? Worker { get; init; }

    /// <summary>Whether <see cref="Start"/> runs only as the worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWorkerOnly { get; init; }

    public required string User { get; init; }

    /// <summary>All of the application's environment but <c>HOME</c>, <c>USER</c> and <c>LOGNAME</c>.</summary>
    public required IReadOnlyDictionary<string, string> Environment { get; init; }

    /// <summary>How long the application must run to count as started, in milliseconds.</summary>
    public required int ObservedMilliseconds { get; init; }

    public required int OpenFiles { get; init; }

    /// <summary>The number of the signal that stops the application; null for SIGTERM.</summary>
    public int? StopSignal { get; init; }

    /// <summary>The stop hook, for a stop that SIGTERM asks for; null for none.</summary>
    public IReadOnlyList<string>? StopHook { get; init; }

    /// <summary>The operator's state folders, which the agent locks before it starts the application; null for none.</summary>
    public IReadOnlyList<string>? Locks { get; init; }

    /// <summary>The mode bits that new files lack; null for the usual ones.</summary>
    public int? Umask { get; init; }

    /// <summary>The groups that the user gets besides its own; null for none.</summary>
    public IReadOnlyList<uint>? Groups { get; init; }

    /// <summary>Whether the host accepts the clients.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UsesHostListeners { get; init; }
}

/// <summary>The application has ended, and the guest is about to: <c>POST /v1/guest/ended</c>.</summary>
/// <param name="Reason">Why, in words.</param>
/// <param name="ExitCode">The application's exit status.</param>
internal sealed record AgentEnd(string Reason, int ExitCode);

/// <summary>
/// How agent and daemon write what they say to each other: the two records above; a command (<c>GET /v1/guest/command</c>), its
/// progress and output (<c>POST /v1/guest/command/{id}/progress</c> and <c>/output</c>), and its result
/// (<c>POST /v1/guest/command/{id}</c>); and errors, for which <c>ContractsJson</c> would link every contract into the agent.
/// </summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(AgentSpec))]
[JsonSerializable(typeof(GuestCommand))]
[JsonSerializable(typeof(CommandResult))]
[JsonSerializable(typeof(AgentEnd))]
[JsonSerializable(typeof(ListenerOrder))]
[JsonSerializable(typeof(CommandProgress))]
[JsonSerializable(typeof(GuestCommandOutput))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(Dictionary<string, string>))]
internal sealed partial class AgentJson : JsonSerializerContext;

using System.Collections.Immutable;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;

namespace VersionManager.Guests.Model;

/// <summary>Something that the daemon tells a guest's agent to do; its result is a <see cref="CommandResult"/>.</summary>
/// <param name="Number">Higher than that of every command before, also across restarts of the daemon; 0 until the command is
/// sent.</param>
/// <param name="Kind">What to do.</param>
/// <param name="Arguments">The command line to run; of a stop, the stop hook's, or empty where the application gets SIGTERM. A
/// relative program is one of the release tree.</param>
/// <param name="Environment">The variables that a command line has on top of the application's.</param>
/// <param name="TimeoutSeconds">How long a command line may take before it is killed; of a stop and of the end of a named
/// command, how long the processes have to end by themselves.</param>
/// <param name="Identity">By what a named command is found again; null for a command that nobody needs to find again.</param>
/// <remarks>The JSON of commands is what agents of earlier builds read: names may be added, and none may change.</remarks>
public sealed record GuestCommand(
    [property: JsonPropertyName("id")] long Number,
    GuestCommandKind Kind,
    IReadOnlyList<string> Arguments,
    IReadOnlyDictionary<string, string> Environment,
    double TimeoutSeconds,
    [property: JsonPropertyName("job")] CommandIdentity? Identity = null
)
{
    /// <summary>The name under which all command lines that stream are ended together.</summary>
    public const string Streamed = "streamed";

    /// <summary>The name under which the hook server is stopped. It finishes its current hook.</summary>
    public const string HookServerName = "hook-server";

    /// <summary>The program that agents see if they are too old for a command. It cannot exist, so they run nothing.</summary>
    internal const string NoProgram = "/dev/null/attach";

    /// <summary>The command line of a hook server to start, in place of <see cref="Arguments"/>.</summary>
    public IReadOnlyList<string>? HookServer { get; init; }

    /// <summary>A command line whose streams the agent connects to the daemon, in place of <see cref="Arguments"/>.</summary>
    public IReadOnlyList<string>? Attached { get; init; }

    /// <summary>The terminal of <see cref="Attached"/>; null for pipes.</summary>
    public GuestTerminal? Terminal { get; init; }

    /// <summary>Serves the agent's connection for <see cref="Attached"/>, which carries <see cref="CommandFrame"/>s.</summary>
    [JsonIgnore]
    public Func<Stream, Task>? Connection { get; init; }

    /// <summary>Told what the command line says of its progress, in order; null for nobody.</summary>
    [JsonIgnore]
    public Action<CommandProgress>? Progress { get; init; }

    /// <summary>The standard input of a command line; null for none.</summary>
    public string? Input { get; init; }

    /// <summary>Whether the agent brings the output while the command line runs, and ends it when nobody wants more. The result
    /// then has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Streams { get; init; }

    /// <summary>Gets the output of a command line that streams; the agent waits for it.</summary>
    [JsonIgnore]
    public Func<GuestCommandOutput, Task>? Output { get; init; }

    /// <summary><see cref="TimeoutSeconds"/> as a time.</summary>
    [JsonIgnore]
    public TimeSpan Timeout => TimeSpan.FromSeconds(TimeoutSeconds);

    /// <summary>Runs a command line in the guest, as the release's user.</summary>
    /// <param name="arguments">The program and its arguments; a relative program is one of the release tree.</param>
    /// <param name="timeout">How long the command line may take; it and its children are then killed.</param>
    public static GuestCommand Run(IReadOnlyList<string> arguments, TimeSpan timeout) =>
        Of(GuestCommandKind.Run, timeout) with
        {
            Arguments = arguments,
        };

    /// <summary>Starts a process that runs later named commands in place of their own programs.</summary>
    /// <param name="arguments">The program and its arguments.</param>
    /// <param name="timeout">How long it may take to become ready.</param>
    public static GuestCommand StartHookServer(IReadOnlyList<string> arguments, TimeSpan timeout) =>
        Run([NoProgram], timeout) with
        {
            HookServer = arguments,
        };

    /// <summary>Runs a command line, and passes its output on while it runs. The command line and all that came of it end with
    /// the wait for the result.</summary>
    /// <param name="line">The command line.</param>
    /// <param name="output">Gets the output.</param>
    public static GuestCommand Stream(GuestCommandLine line, Func<GuestCommandOutput, Task> output) =>
        Run(line.Command, TimeSpan.FromSeconds(line.TimeoutSeconds)) with
        {
            Input = line.Input,
            Streams = true,
            Output = output,
        };

    /// <summary>Runs a command line with its streams on a connection of its own. It is killed when that closes.</summary>
    /// <param name="line">The command line, without input.</param>
    /// <param name="connection">Serves the connection.</param>
    public static GuestCommand Attach(GuestCommandLine line, Func<Stream, Task> connection) =>
        Run([NoProgram], TimeSpan.FromSeconds(line.TimeoutSeconds)) with
        {
            Attached = line.Command,
            Terminal = line.Terminal,
            Environment = line.Terminal is { } terminal ? new Dictionary<string, string> { ["TERM"] = terminal.Type } : [],
            Streams = true,
            Connection = connection,
        };

    /// <summary>Sees that the release is there and can be started.</summary>
    internal static GuestCommand Install(TimeSpan timeout) => Of(GuestCommandKind.Install, timeout);

    /// <summary>Starts the application.</summary>
    internal static GuestCommand Start(TimeSpan timeout) => Of(GuestCommandKind.Start, timeout);

    /// <summary>Ends the application and the guest.</summary>
    /// <param name="hook">The stop hook; empty where the application gets SIGTERM.</param>
    /// <param name="grace">How long the application has to end by itself.</param>
    internal static GuestCommand Stop(IReadOnlyList<string> hook, TimeSpan grace) =>
        Of(GuestCommandKind.Stop, grace) with
        {
            Arguments = hook,
        };

    /// <summary>Ends the named command that runs, whichever run of it that is.</summary>
    /// <param name="name">The command's name.</param>
    /// <param name="grace">How long its processes have to end by themselves.</param>
    internal static GuestCommand End(string name, TimeSpan grace) =>
        Of(GuestCommandKind.End, grace) with
        {
            Identity = new CommandIdentity(name, ""),
        };

    /// <summary>A command without a command line.</summary>
    internal static GuestCommand Of(GuestCommandKind kind, TimeSpan timeout) =>
        new(0, kind, [], ImmutableDictionary<string, string>.Empty, timeout.TotalSeconds);
}

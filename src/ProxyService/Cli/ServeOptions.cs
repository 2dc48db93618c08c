using System.CommandLine;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Cli;

/// <summary>The options of <c>vmproxy serve</c>.</summary>
internal sealed record ServeOptions(
    string DataFolder,
    string RunFolder,
    string Config,
    string Gateway,
    string? LogFile,
    bool Verbose
)
{
    private static readonly Option<string> Data = new("--state-folder")
    {
        Description = "The folder for persistent data: releases, state and guests.",
        DefaultValueFactory = _ => WellKnown.DataFolder,
    };
    private static readonly Option<string> Run = new("--run-folder")
    {
        Description = "The folder for runtime files, such as sockets.",
        DefaultValueFactory = _ => Path.GetDirectoryName(WellKnown.ControlSocket)!,
    };
    private static readonly Option<string> Configuration = new("--config")
    {
        Description = "The configuration file.",
        DefaultValueFactory = _ => "/etc/vmproxy/vmproxy.json",
    };

    // Beside the daemon, wherever that is.
    private static readonly Option<string> GatewayProgram = new("--gateway")
    {
        Description = "The path of the vmgateway executable.",
        DefaultValueFactory = _ => Path.Combine(Path.GetDirectoryName(Environment.ProcessPath)!, "vmgateway"),
    };
    private static readonly Option<string?> Log = new("--log-file")
    {
        Description = "The log file. The default is standard output.",
    };
    private static readonly Option<bool> Talkative = new("--verbose") { Description = "Also logs debug messages." };

    /// <summary>A command that takes these options.</summary>
    public static Command NewCommand(string name, string description, Func<ServeOptions, CancellationToken, Task<int>> run) =>
        NewCommand(name, description, (options, _, cancellation) => run(options, cancellation));

    /// <summary>A command that takes these options, and further arguments.</summary>
    public static Command NewCommand(
        string name,
        string description,
        Func<ServeOptions, ParseResult, CancellationToken, Task<int>> run
    ) =>
        new Command(name, description) { Data, Run, Configuration, GatewayProgram, Log, Talkative }.Running(
            (parsed, cancellation) => run(Of(parsed), parsed, cancellation)
        );

    private static ServeOptions Of(ParseResult parsed) =>
        new(
            Path.GetFullPath(parsed.GetValue(Data)!),
            Path.GetFullPath(parsed.GetValue(Run)!),
            Path.GetFullPath(parsed.GetValue(Configuration)!),
            Path.GetFullPath(parsed.GetValue(GatewayProgram)!),
            parsed.GetValue(Log),
            parsed.GetValue(Talkative)
        );
}

using System.CommandLine;
using System.Net.Sockets;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Metrics;

namespace VersionManager.ProxyService.Cli;

/// <summary>The commands of <c>vmproxy</c>.</summary>
internal static class CommandLine
{
    /// <summary>Runs a command; returns the exit status: 0, or 1 when the command failed or is malformed.</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        switch (arguments)
        {
            // These start guests, fetch releases, change rules and serve cmdlets, each of which would pay for the parser.
            case ["launch", string plan]:
                return LaunchCommand.Run(plan);
            case ["launch-gateway", string plan]:
                return LaunchGatewayCommand.Run(plan);
            case ["register" or "unregister", .. string[] ports] when ports.Length > 0 && ports[0][0] != '-':
                return await Guard.RunAsync(() =>
                    RegisterCommand.RunAsync(ports, arguments[0] == "unregister", Console.Error, CancellationToken.None)
                );
            case ["nft-server"]:
                return NftServer.Run();
            case ["sync-shell", .. string[] rest]:
                return await Guard.RunAsync(() => SyncShellCommand.RunAsync(rest));
            case ["connect", "--socket", string socket]:
                return await Guard.RunAsync(() => ConnectAsync(socket, CancellationToken.None));
            case ["--version"]:
                Console.WriteLine(DaemonFacts.OwnFullBuild);
                return 0;
            default:
                // Signals end the short commands as they end any program; the daemon's host handles them itself.
                return await Parse(arguments).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
        }
    }

    /// <summary>Parses the arguments. A word that begins with @ is nothing special to the parser: it may be the body of a
    /// call.</summary>
    internal static ParseResult Parse(string[] arguments) =>
        Build().Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });

    private static RootCommand Build()
    {
        var socket = new Option<string>("--socket")
        {
            Description = "The control API's socket.",
            DefaultValueFactory = _ => WellKnown.ControlSocket,
        };
        return new RootCommand("Runs versions of distributed applications side by side on this node, and moves it to new ones.")
        {
            ServeCommand.Build(),
            CheckCommand.Build(),
            Connect(socket),
            Register("register", "Registers managed ports, from inside a guest."),
            Register("unregister", "Releases managed ports, from inside a guest."),
            Call(socket),
            Status(socket),
            Forget(socket),
            Version(),
            UnitCommand.Build(),
            CleanupCommands.StopGuests(),
            CleanupCommands.UninstallNetwork(),
        };
    }

    private static Command Connect(Option<string> socket)
    {
        var command = new Command("connect", "Connects standard input and output to the control API, for callers over SSH.")
        {
            socket,
        };
        return command.Running((parsed, cancellation) => ConnectAsync(parsed.GetValue(socket)!, cancellation));
    }

    private static async Task<int> ConnectAsync(string socket, CancellationToken cancellation)
    {
        using Socket connection = await ControlClient.ConnectAsync(socket, cancellation);
        await StreamBridge.RunAsync(connection, cancellation);
        return 0;
    }

    private static Command Register(string name, string description)
    {
        var ports = new Argument<string[]>("port") { Description = "Such as tcp/7000.", Arity = ArgumentArity.OneOrMore };
        var command = new Command(name, description) { ports };
        return command.Running(
            (parsed, cancellation) =>
                RegisterCommand.RunAsync(parsed.GetValue(ports)!, name == "unregister", Console.Error, cancellation)
        );
    }

    private static Command Call(Option<string> socket)
    {
        var method = new Argument<string>("method") { Description = "GET, POST, PUT or DELETE." };
        var path = new Argument<string>("path") { Description = "Such as /v1/node." };
        var data = new Option<string?>("--data")
        {
            Description = "The body; @FILE for a file's content, @- for standard input's.",
        };
        var command = new Command("call", "Sends one request to the control API and prints the response.")
        {
            method,
            path,
            data,
            socket,
        };
        return command.Running(
            async (parsed, cancellation) =>
                await SendAsync(
                    parsed.GetValue(socket)!,
                    parsed.GetValue(method)!,
                    parsed.GetValue(path)!,
                    await BodyAsync(parsed.GetValue(data), cancellation),
                    cancellation
                )
        );
    }

    private static Command Forget(Option<string> socket)
    {
        var address = new Argument<string>("address") { Description = "The host's address, such as 10.0.0.7." };
        var command = new Command("forget", "Forgets a peer that is permanently gone, or is not a node.") { address, socket };
        return command.Running(
            (parsed, cancellation) =>
                SendAsync(
                    parsed.GetValue(socket)!,
                    "DELETE",
                    "/v1/peers/" + Uri.EscapeDataString(parsed.GetValue(address)!),
                    null,
                    cancellation
                )
        );
    }

    /// <summary>Sends one request and prints the answer.</summary>
    private static async Task<int> SendAsync(
        string socket,
        string method,
        string path,
        byte[]? body,
        CancellationToken cancellation
    )
    {
        using var client = new ControlClient(socket);
        (int status, byte[] answer) = await client.SendAsync(method, path, body, cancellation);
        bool succeeded = status < StatusCodes.Status400BadRequest;
        // A response may be an application's log. Files and pipes get it unchanged.
        if (!Console.IsOutputRedirected)
            answer = Encoding.UTF8.GetBytes(TerminalText.Escape(Encoding.UTF8.GetString(answer)));
        await using Stream output = succeeded ? Console.OpenStandardOutput() : Console.OpenStandardError();
        await output.WriteAsync(answer, cancellation);
        if (answer.Length > 0 && answer[^1] != '\n')
            output.WriteByte((byte)'\n');
        return succeeded ? 0 : 1;
    }

    private static async Task<byte[]?> BodyAsync(string? data, CancellationToken cancellation)
    {
        switch (data)
        {
            case null:
                return null;
            case "@-":
                await using (Stream input = Console.OpenStandardInput())
                {
                    using var all = new MemoryStream();
                    await input.CopyToAsync(all, cancellation);
                    return all.ToArray();
                }
            case ['@', .. string file]:
                try
                {
                    return await File.ReadAllBytesAsync(file, cancellation);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
                {
                    throw new CommandLineException($"The file '{file}' cannot be read: {e.Message}");
                }
            default:
                return Encoding.UTF8.GetBytes(data);
        }
    }

    private static Command Status(Option<string> socket)
    {
        var command = new Command("status", "Shows what runs on this node.") { socket };
        return command.Running(
            async (parsed, cancellation) =>
            {
                using var client = new ControlClient(parsed.GetValue(socket)!);
                await StatusText.WriteAsync(client, Console.Out, cancellation);
                return 0;
            }
        );
    }

    private static Command Version()
    {
        var command = new Command("version", "Prints the version of vmproxy.");
        command.SetAction(_ => Console.WriteLine(DaemonFacts.OwnVersion));
        return command;
    }
}

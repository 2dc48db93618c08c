using System.Net.Sockets;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Asks a server on this host, with a new connection for each command unless it has a session.</summary>
internal sealed record HostClient(Service Service, HostConfig Config, string Address, int Port, string User, string? Password)
{
    /// <summary>Makes the TCP socket, if that needs another network or a certain port.</summary>
    public Func<Socket>? CreateSocket { get; init; }

    /// <summary>A connection that has logged in. It stays open if the server moves to another port.</summary>
    private Connection? Session { get; init; }

    public static HostClient For(Hook hook, Service service, HostConfig config, string address, int port) =>
        new(service, config, address, port, Variables.User.Raw(hook)!, Variables.Password.Raw(hook));

    /// <summary>Whether the port speaks the protocol, even if it requires a login.</summary>
    public bool Responds() => (this with { Password = null }).Exchange(["PING"]).IsResponse;

    /// <summary>Returns a client that keeps one connection until the process exits, or null if nothing listens.</summary>
    /// <param name="timeoutMilliseconds">For each response; 0 for none.</param>
    public HostClient? TryOpenSession(int timeoutMilliseconds)
    {
        if (TryConnect(timeoutMilliseconds) is not { } connection)
            return null;
        HostClient client = this with { Session = connection };
        if (Password is [_, ..])
            client.Call("AUTH", User, Password);
        return client;
    }

    public Info ReadInfo() => new(Call("INFO")[0]);

    public Reply Try(params string[] command) => Exchange(command).Reply;

    public List<string> Call(params string[] command) =>
        Try(command) is var reply && reply.IsOk
            ? reply.Values
            : throw new HookException($"{command[0]} failed on the server at port {Port}: {reply.Error}");

    /// <param name="hasOwnPrograms">Whether the server is a guest that does not run the host's program.</param>
    /// <param name="stated">What its files result in, for the commands that they disable.</param>
    /// <exception cref="HookException">The server cannot be handed over.</exception>
    public ServerFacts RequireServer(bool hasOwnPrograms = false, Probe? stated = null)
    {
        Reply info = Try("INFO");
        Dictionary<string, string> settings = ServerFacts.Pairs(Ask("CONFIG", "GET", "*"));
        // Later versions have other folders.
        if (
            settings.TryGetValue("cluster-config-file", out string? file)
            && file.StartsWith($"{Service.Data}/", StringComparison.Ordinal)
        )
            settings["cluster-config-file"] = file[(Service.Data.Length + 1)..];
        string installed = Host.Command(Service.Program, "--version").TryText() ?? "";
        var server = new ServerFacts(Port, info.Error, new(string.Concat(info.Values)), installed, settings, Ask("ACL", "LIST"));
        if (stated is not null && Config.Commands.IsDisabled("CONFIG"))
            server = server with { Settings = new(stated.Settings) { ["tls-port"] = Config["tls-port"] ?? "0" } };
        if (stated is not null && Config.Commands.IsDisabled("ACL"))
            server = server with { Users = stated.Users };
        server.Check(Service.Program, hasOwnPrograms).Require();
        return server;

        string[] Ask(params string[] command) => info.IsOk && Try(command) is { IsOk: true } reply ? [.. reply.Values] : [];
    }

    private (Reply Reply, bool IsResponse) Exchange(string[] command)
    {
        if (Session is not null)
            return (Session.Try(command), true);
        (Reply Reply, bool IsResponse) first = Send(command);
        if (first.IsResponse || Config.WithClientCertificates() is not HostConfig stricter)
            return first;
        // tls-auth-clients may have been enabled at run time. Each command of a handover is safe to repeat.
        (Reply reply, bool isResponse) = (this with { Config = stricter }).Send(command);
        return isResponse || reply.Error == first.Reply.Error
            ? (reply, isResponse)
            : (new Reply([], $"{first.Reply.Error?.TrimEnd('.')}. With a client certificate: {reply.Error}"), false);
    }

    private (Reply Reply, bool IsResponse) Send(string[] command)
    {
        try
        {
            using Connection connection = TryConnect(10_000) ?? throw new HookException($"Could not connect to {Address}");
            Reply? login = Password is [_, ..] ? connection.Try("AUTH", User, Password) : null;
            return (login is { IsOk: false } ? login : connection.Try(command), true);
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            return (new([], error.Message), false);
        }
    }

    private Connection? TryConnect(int timeoutMilliseconds) =>
        Connection.TryOpen(
            Address,
            Port,
            "the server",
            Config.IsTlsOnly && Port > 0 ? () => Tls.ClientOptions(name => Config[name], ReadFile, isLocal: true) : null,
            timeoutMilliseconds,
            Config.Commands,
            CreateSocket
        );

    private string ReadFile(string directive) => RawText.Decode(HostFiles.Read(Config.PathOf(directive, Service.Data) ?? ""));
}

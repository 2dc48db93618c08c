using VersionManager.Guests.Model;

namespace VersionManager.Agent;

/// <summary>The guest's named commands (see <see cref="CommandIdentity"/>). Each run of one is carried out once, whichever daemon
/// asks and however often.</summary>
internal sealed class NamedCommands(AgentProcesses processes)
{
    /// <summary>How long a command that another run replaces has to end by itself.</summary>
    private static readonly TimeSpan ReplaceGrace = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, NamedCommand> _commands = new(StringComparer.Ordinal);
    private HookServer? _server;

    /// <summary>Replaces the hook server, and returns when the new one is ready or has failed.</summary>
    public CommandResult StartServer(GuestCommand command)
    {
        var server = new HookServer(processes, command);
        Interlocked.Exchange(ref _server, server)?.Dispose();
        return server.WaitUntilReady(command.Timeout);
    }

    public void StopServer() => Interlocked.Exchange(ref _server, null)?.Dispose();

    /// <summary>Starts a named command, or finds it again, and returns how it ended.</summary>
    /// <param name="command">A command line with an identity.</param>
    /// <param name="progress">Told what the command line says of its progress.</param>
    /// <returns>Null when a later request has found the same run: the result is for that one.</returns>
    public CommandResult? Run(GuestCommand command, Action<CommandProgress> progress)
    {
        CommandIdentity wanted = command.Identity!;
        NamedCommand named;
        NamedCommand? before;
        lock (_lock)
        {
            if (_commands.TryGetValue(wanted.Name, out before) && before.Run == wanted.Run)
                named = before;
            else
                named = _commands[wanted.Name] = new NamedCommand(processes, command, _server);
        }
        if (named != before)
        {
            before?.End(ReplaceGrace);
            AgentThread.Start(wanted.Name, named.Execute);
        }
        return named.Wait(progress);
    }

    /// <summary>Ends the command of a name, where one runs, and returns when none of its processes is left.</summary>
    public void End(string name, TimeSpan grace)
    {
        NamedCommand? named;
        lock (_lock)
            _commands.TryGetValue(name, out named);
        named?.End(grace);
    }
}

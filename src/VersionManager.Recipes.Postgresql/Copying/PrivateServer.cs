using VersionManager.Kernel.Processes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Runs a server on an unfinished copy. Only the hook reaches its socket.</summary>
internal static class PrivateServer
{
    public const string Sockets = $"{Options.Sockets}/copy";

    public static Tool Command(Options options, string bin, string data) =>
        options.Client(Path.Join(bin, "postgres"), "-D", data, "-k", Sockets, "-p", $"{options.Port}");

    /// <summary>Watches the log of a standby, which would repeat a failed connection forever.</summary>
    public static Func<string, bool> Watch(Action<string> giveUp)
    {
        int failures = 0;
        return line =>
        {
            if (line.Contains("FATAL: ", StringComparison.Ordinal) && Interlocked.Increment(ref failures) == 10)
                giveUp(line);
            return false;
        };
    }

    /// <summary>Waits for the end of recovery, and shuts the server down cleanly afterwards.</summary>
    public static void Use(Options options, Tool postgres, string data, string version, Action<Server> use)
    {
        Directory.CreateDirectory(Sockets);
        File.Delete($"{Sockets}/.s.PGSQL.{options.Port}.lock");
        string? failure = null;
        using RunningTool server = postgres.Start(Watch(line => Volatile.Write(ref failure, line)));
        try
        {
            while (!Lifecycle.IsReady(data) && !server.WaitFor(TimeSpan.FromMilliseconds(5)))
            {
                if (Volatile.Read(ref failure) is string message)
                    throw new HookException(message);
            }
            if (!server.HasExited)
                use(Server.Connect(options, version, Sockets, ""));
        }
        finally
        {
            if (!server.HasExited)
                server.Signal(Signals.Interrupt);
            server.Wait();
        }
    }
}

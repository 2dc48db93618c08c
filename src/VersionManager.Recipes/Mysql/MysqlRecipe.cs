using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Phases;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql;

/// <summary>The commands behind the scripts in module/recipes/mysql.</summary>
internal static class MysqlRecipe
{
    // The supervising process has the connections.
    public static HookServer PauseHooks => new(Run, connect: null, ("verify", ["verify"]));

    /// <summary>Returns the exit status.</summary>
    public static int Run(Hook hook, string command, string[] arguments)
    {
        if (command == HostPhases.Command)
            return HostPhases.Run(hook, arguments, later => new Import(later), later => new Export(later));
        if (command == HookServer.Command && arguments is [string marker])
            return PauseHooks.Serve(hook, marker, Console.In);
        if (arguments.Length > 0)
            throw new HookException("The mysql recipe takes no arguments. Put options into the release's my.cnf.");
        var options = new Options(hook);
        if (command == "start")
            return new InstanceManager(options, new Launcher(options)).Run();
        using var servers = new ServerPair(hook);
        Action action = (command, hook["VM_PHASE"]) switch
        {
            ("health", _) => () => CheckHealth(options),
            // After a failed shadow, no server has been started. The source has nothing to clean up.
            ("cleanup", _) when !File.Exists(options.State.Login) => () => { },
            ("activate" or "deactivate" or "verify" or "cleanup", _) => () => options.State.Send(command, hook),
            ("check", _) => new Check(servers).Run,
            ("copy", "precopy") => new Precopy(servers).Run,
            ("copy", "final") => () => options.State.Send(ManagerCommands.Final, hook),
            ("copy", _) => throw new HookException("The mysql recipe copies data only with the cutover strategy."),
            ("follow", "waiting") => new Follow(servers).Watch,
            ("follow", "unfollow") => new Follow(servers).Stop,
            ("follow", _) => new Follow(servers).Run,
            _ => throw new HookException($"The mysql recipe has no command '{command}'."),
        };
        action();
        return 0;
    }

    private static void CheckHealth(Options options)
    {
        if (File.Exists(InstanceManager.MaintenanceFile))
            return;
        options.Server.Open().Dispose();
        Waiting.Until(
            () => File.Exists(options.State.Started),
            TimeSpan.FromSeconds(5),
            "The server's variables are not recorded"
        );
    }
}

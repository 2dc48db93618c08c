using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Pooling;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql;

/// <summary>The commands behind the scripts in module/recipes/postgresql.</summary>
internal static class PostgresqlRecipe
{
    public static HookServer PauseHooks => new(Run, Prepare, ("pause", ["pooler", "PAUSE"]), ("resume", ["pooler", "RESUME"]));

    /// <summary>Returns the exit status.</summary>
    public static int Run(Hook hook, string command, string[] arguments)
    {
        if (command == HostPhases.Command)
            return HostPhases.Run(hook, arguments, later => new Import(later), later => new Export(later));
        if (command == HookServer.Command && arguments is [string marker])
            return PauseHooks.Serve(hook, marker, Console.In);
        if (command == "pooler-start")
        {
            PoolerFiles.Prepare(hook);
            return 0;
        }
        var options = new Options(hook);
        var servers = new ServerPair(options);
        if (command == "start")
            return new InstanceManager(options).Run(arguments);
        if (command == "activate" && !RepairStatus.Await(hook))
            return RepairStatus.StillStarting;
        Action action = (command, hook["VM_PHASE"]) switch
        {
            ("health", _) => () => Lifecycle.CheckHealth(options),
            ("stop", _) => () => Lifecycle.Stop(options),
            ("activate", _) => () => Activation.Activate(options),
            ("deactivate", _) => () => Activation.Deactivate(options),
            ("pooler", _) when arguments is [string verb] => () => new Pooler(options).Send(verb),
            ("check", _) => new Check(servers).Run,
            ("copy", "precopy") => new Precopy(servers).Run,
            ("copy", "final") => () => FinalCopy.RunHook(servers),
            ("copy", _) => throw new HookException("The postgresql recipe copies data only with the cutover strategy."),
            ("cleanup", _) => new Cleanup(servers).Run,
            ("follow", "waiting") => new HeldCopy(servers).Run,
            ("follow", _) => new Follow(servers).Run,
            _ => throw new HookException($"The postgresql recipe has no command '{string.Join(' ', [command, .. arguments])}'."),
        };
        action();
        return 0;
    }

    private static void Prepare(Hook hook)
    {
        Activation.Prepare(hook);
        if (new Cutover(hook).RunsInNewer)
            new Pooler(new Options(hook)).Prepare();
    }
}

using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Handovers;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Phases;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd;

/// <summary>The commands behind the scripts in module/recipes/etcd.</summary>
internal static class EtcdRecipe
{
    public static HookServer PauseHooks =>
        new(Run, VersionPair.Prepare, ("pause", ["pause"]), ("verify", ["verify"]), ("resume", ["resume"]));

    /// <summary>Returns the exit status.</summary>
    public static int Run(Hook hook, string command, string[] arguments)
    {
        if (command == HostPhases.Command)
            return HostPhases.Run(hook, arguments, later => new Import(later), later => new Export(later));
        if (command == HookServer.Command && arguments is [string marker])
            return PauseHooks.Serve(hook, marker, Console.In);
        if (command == "start")
        {
            using var manager = new InstanceManager(hook, arguments);
            return manager.Run();
        }
        var options = Options.OfHook(hook);
        using var pair = new VersionPair(options);
        Action action = command switch
        {
            "health" => () => Activation.CheckHealth(options),
            "activate" => () => Activation.Activate(hook),
            "deactivate" => () => Activation.Deactivate(options),
            "rejoin" => () => Rejoin.Run(options),
            "check" => new Check(pair).Run,
            "pause" => new Pause(pair).Begin,
            "copy" when options.IsShadow => new ShadowCopy(pair).Run,
            "copy" => new FinalCopy(pair).Run,
            "verify" when options.IsShadow => new ShadowCopy(pair).Verify,
            "verify" => new Verify(pair).Run,
            "resume" => new Pause(pair).End,
            "cleanup" => new Pause(pair).CleanUp,
            _ => throw new HookException($"The etcd recipe has no command '{command}'."),
        };
        action();
        return 0;
    }
}

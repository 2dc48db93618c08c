using System.Runtime.InteropServices;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Handovers;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis;

/// <summary>The commands behind the scripts in module/recipes/redis. Each applies to all servers of the guest.</summary>
internal static class RedisRecipe
{
    public static HookServer PauseHooks => new(Run, ServerPair.Prepare);

    /// <summary>Returns the exit status.</summary>
    public static int Run(Hook hook, string command, string[] arguments)
    {
        if (command == HostPhases.Command)
            return HostPhases.Run(hook, arguments, later => new Import(later), later => new Export(later));
        if (command == HookServer.Command && arguments is [string marker])
            return PauseHooks.Serve(hook, marker, Console.In);
        if (arguments.Length > 0)
            throw new HookException($"{command}.sh takes no arguments. Put the server's options into redis.conf.");
        if (command == "follow")
            return Follow(hook);
        List<Options> all = Options.OfAllServers(hook);
        if (command == "start")
            return Start(all);
        if (command == "check")
        {
            hook.Print(string.Join(' ', all.ConvertAll(options => new Check(ServerPair.Connect(options)).Run())));
            return 0;
        }
        Action<Options> action = (command, hook["VM_PHASE"]) switch
        {
            ("health", _) => options => new Activation(options).CheckHealth(),
            ("activate", _) => options => new Activation(options).Activate(),
            ("deactivate", _) => options => new Activation(options).Deactivate(),
            ("copy", "precopy") => options => new Copy(options).Precopy(),
            ("copy", _) => options => new Copy(options).Final(),
            ("cleanup", _) => options => new Cleanup(options).Run(),
            _ => throw new HookException($"The redis recipe has no command '{command}'."),
        };
        Concurrently.ForEach(all, all.Count, action);
        return 0;
    }

    // A waiting copy is ready in any state, because its switch catches up or copies again.
    private static int Follow(Hook hook)
    {
        bool isWaiting = hook["VM_PHASE"] == "waiting";
        if (isWaiting && hook.ComparesEverything)
        {
            List<Options> all = Options.OfAllServers(hook);
            Concurrently.ForEach(all, all.Count, options => Verifier.CompareWaiting(ServerPair.Connect(options)));
        }
        hook.Readiness(
            isWaiting,
            isWaiting
                ? "The copy is checked only by its switch, or by Compare-AppVersion -Data."
                : "Redis does not replicate to the older version. A rollback copies and compares all data."
        );
        return 0;
    }

    // When one server exits, the others stop too, and the daemon restarts the guest.
    private static int Start(List<Options> all)
    {
        if (all is [Options only])
            return new InstanceManager(only).Run();
        using var ignored = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = true);
        Task<int>[] runs =
        [
            .. all.Select(options =>
                Task.Factory.StartNew(
                    () => options.Hook.Run(new InstanceManager(options).Run),
                    default,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            ),
        ];
        int first = Task.WaitAny(runs);
        do Libc.Kill(Environment.ProcessId, Libc.Terminate);
        while (!Task.WaitAll(runs, TimeSpan.FromSeconds(1)));
        return runs[first].Result;
    }
}

using VersionManager.Recipes.Commands;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Handovers;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Phases;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd;

/// <summary>The commands behind the scripts in module/recipes/etcd.</summary>
public sealed class EtcdRecipe : Recipe
{
    public override string Name => "etcd";

    public override string[] ProcessNames => ["etcd"];

    public override HookServer PauseHooks =>
        new(Run, VersionPair.Prepare, ("pause", ["pause"]), ("verify", ["verify"]), ("resume", ["resume"]));

    protected override IUpgrade NewUpgrade(Hook hook) => new Upgrade(hook);

    protected override IImport NewImport(Hook hook) => new Import(hook);

    protected override IExport NewExport(Hook hook) => new Export(hook);

    protected override IReadOnlyList<ICutoverSteps> NewCutover(Hook hook) => [new CutoverSteps(Options.OfHook(hook))];

    protected override int RunInstanceCommand(Hook hook, string command, string[] arguments)
    {
        if (command == "start")
        {
            using var manager = new InstanceManager(hook, arguments);
            return manager.Run();
        }
        var options = Options.OfHook(hook);
        Action action = command switch
        {
            "health" => () => Activation.CheckHealth(options),
            "activate" => () => Activation.Activate(hook),
            "deactivate" => () => Activation.Deactivate(options),
            "rejoin" => () => Rejoin.Run(options),
            _ => throw UnknownCommand(command),
        };
        action();
        return 0;
    }
}

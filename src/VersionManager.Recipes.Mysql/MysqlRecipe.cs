using VersionManager.Recipes.Commands;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Phases;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql;

/// <summary>The commands behind the scripts in module/recipes/mysql.</summary>
public sealed class MysqlRecipe : Recipe
{
    public override string Name => "mysql";

    public override string[] ProcessNames => Upgrade.Programs;

    // The supervising process has the connections.
    public override HookServer PauseHooks => new(Run, connect: null, ("verify", ["verify"]));

    protected override IUpgrade NewUpgrade(Hook hook) => new Upgrade(hook);

    protected override IImport NewImport(Hook hook) => new Import(hook);

    protected override IExport NewExport(Hook hook) => new Export(hook);

    protected override IReadOnlyList<ICutoverSteps> NewCutover(Hook hook) => [new CutoverSteps(hook)];

    protected override int RunInstanceCommand(Hook hook, string command, string[] arguments)
    {
        if (arguments.Length > 0)
            throw new HookException("The mysql recipe takes no arguments. Put options into the release's my.cnf.");
        var options = new Options(hook);
        if (command == "start")
            return new InstanceManager(options, Launcher.For(options)).Run();
        Action action = command switch
        {
            "health" => () => CheckHealth(options),
            "activate" or "deactivate" => () => options.State.Send(command, hook),
            _ => throw UnknownCommand(command),
        };
        action();
        return 0;
    }

    private static void CheckHealth(Options options)
    {
        if (File.Exists(InstanceManager.MaintenanceFile))
            return;
        HookException? failure = options.Server.TryLogIn();
        if (Server.IsDenial(failure))
        {
            options.State.Send(ManagerCommands.RestoreAccount, options.Hook);
            failure = options.Server.TryLogIn();
        }
        if (failure is not null)
            throw failure;
        Waiting.Until(
            () => File.Exists(options.State.Started),
            TimeSpan.FromSeconds(5),
            "The server's variables are not recorded"
        );
    }
}

using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Commands;

/// <summary>What a recipe supplies, and which part of the core runs each command of its scripts.</summary>
public abstract class Recipe
{
    /// <summary>The name of its folder in module/recipes.</summary>
    public abstract string Name { get; }

    public abstract HookServer PauseHooks { get; }

    /// <summary>The names of the processes that an import can be given.</summary>
    public abstract string[] ProcessNames { get; }

    /// <inheritdoc cref="HostPhases.PlanUpgrade"/>
    public int PlanUpgrade(Hook hook, ServerSearch search) => HostPhases.PlanUpgrade(hook, search, NewImport, NewUpgrade(hook));

    /// <summary>Returns the exit status.</summary>
    public int Run(Hook hook, string command, string[] arguments)
    {
        if (command == HostPhases.Command)
            return HostPhases.Run(hook, arguments, NewImport, NewExport);
        if (command == HookServer.Command && arguments is [string marker])
            return PauseHooks.Serve(hook, marker, Console.In);
        if (!CutoverDriver.Handles(command))
            return RunInstanceCommand(hook, command, arguments);
        new CutoverDriver(NewCutover).Run(hook, command);
        return 0;
    }

    protected abstract IImport NewImport(Hook hook);

    protected abstract IExport NewExport(Hook hook);

    protected abstract IUpgrade NewUpgrade(Hook hook);

    /// <summary>The steps for each server of the guest. They connect only when they are called.</summary>
    protected abstract IReadOnlyList<ICutoverSteps> NewCutover(Hook hook);

    /// <summary>Runs a command for this version's own server, such as start or activate, and returns the exit status.</summary>
    protected abstract int RunInstanceCommand(Hook hook, string command, string[] arguments);

    protected HookException UnknownCommand(string command) => new($"The {Name} recipe has no command '{command}'.");
}

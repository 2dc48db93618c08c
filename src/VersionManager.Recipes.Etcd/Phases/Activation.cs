using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>The hooks that each version runs for itself.</summary>
internal static class Activation
{
    private const string NoResponse = "etcd does not respond on its peer port.";

    /// <summary>
    /// Needs no quorum: an interrupted restore can leave none, and the next cutover must be able to repair that. Activation keeps
    /// clients away from a member without one.
    /// </summary>
    public static void CheckHealth(Options options)
    {
        var state = new StateFolder(options.State);
        // The supervisor does not run etcd in a version that is not active.
        if (state.Control.IsListening && state.ReadNote("control/pid") is null && !options.IsShadow)
            return;
        using var server = new Server(options);
        Attempt.Require(server.RequireRunning, NoResponse);
    }

    /// <summary>Protects the data from restores, starts etcd, and allows writes once it has a quorum.</summary>
    public static void Activate(Hook hook)
    {
        ControlPipe control = WaitForStart(Options.OfHook(hook));
        // Only now has the start command recorded its flags.
        var options = Options.OfHook(hook);
        using var server = new Server(options);
        if (control.Exists)
            control.Request("activate");
        Attempt.Require(server.RequireRunning, NoResponse, seconds: 30);
        if (!Attempt.Succeeds(server.AllowWrites))
        {
            if (!options.IsShadow && control.Exists)
                Rejoin.Run(options);
            string failure = $"The etcd member {options.OwnAddress} cannot take writes. If it has no quorum, start more members.";
            Attempt.Require(server.AllowWrites, failure, seconds: 10);
        }
        var state = new StateFolder(options.State);
        state.Remove(StateFolder.Supplied);
        // After a join, etcd has only now created its directory.
        _ = Attempt.Failure(state.RecordMember);
    }

    /// <summary>Allows restores into this version.</summary>
    public static void Deactivate(Options options)
    {
        var state = new StateFolder(options.State);
        if (!state.IsActive)
            return;
        state.Remove("active");
        Files.Sync(state.Root);
        using var server = new Server(options);
        // Proposals of disconnected clients must reach the log before any member takes its snapshot.
        if (Attempt.Failure(server.Barrier) is string cause)
            options.Hook.Print($"The etcd member {options.OwnAddress} has no quorum. {cause}");
    }

    private static ControlPipe WaitForStart(Options options)
    {
        ControlPipe control = new StateFolder(options.State).Control;
        using var server = new Server(options);
        return Attempt.Until(() => control.IsListening || server.IsRunning, seconds: 30)
            ? control
            : throw new HookException("The start command has not started etcd.");
    }
}

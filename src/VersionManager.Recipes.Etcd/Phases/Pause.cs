using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>The hooks around the pause: pause, resume and cleanup.</summary>
internal sealed class Pause(VersionPair pair)
{
    private readonly ControlPipe _own = pair.OwnState.Control;

    /// <summary>Keeps leases from expiring until the pause ends.</summary>
    public void Begin()
    {
        if (_own.Exists)
            _own.Request("hold-leases", pair.Options.EncodeCredentials());
        // Renewing an expired lease waits for its revocation, so none is revoked between the members' snapshots. A switch without
        // a copy must work while the source is down, and the copy detects changes by itself.
        Report(() => Attempt.Require(pair.Source.RenewLeases, "Cannot renew the leases of the source."));
    }

    /// <summary>Lets leases expire again, and keeps the version that lost its clients from taking writes.</summary>
    public void End()
    {
        if (_own.Exists)
            _own.Request("release-leases");
        if ((pair.Hook["VM_MIGRATE_FROM"] ?? pair.To) == pair.To || !pair.ReachesSource)
            return;
        if (!pair.Cutover.IsCommitted)
        {
            // The final copy may have raised its alarm after the source was activated again.
            if (pair.SourceState.ManagesWrites && pair.Source.IsRunning)
                Report(pair.Source.AllowWrites);
            return;
        }
        if (pair.SourceState.ManagesWrites && pair.SourceState.Control.IsListening)
            pair.SourceState.Control.Request("stop");
        else if (pair.Source.IsRunning || Attempt.Succeeds(() => pair.Source.Clients.ReadVersion()))
            Report(() => Attempt.Require(pair.Source.BlockWrites, $"Cannot block writes to version {pair.From}.", seconds: 10));
        // No check refuses a switch without a copy, after which the recipe of 0.2.0 would keep the alarm that blocks writes.
        if (!pair.Cutover.IsForward && !pair.TargetState.ManagesWrites)
            Attempt.Require(pair.Target.AllowWrites, $"Cannot allow writes to version {pair.To}.", seconds: 30);
    }

    /// <summary>Removes temporary files. After an abort, the target returns to the data that it had before.</summary>
    public void CleanUp()
    {
        ControlPipe target = pair.TargetState.Control;
        if (!pair.ReachesTarget || !target.Exists)
            return;
        if (pair.Cutover.IsShadowReady)
        {
            _own.Request("release-leases");
            pair.OwnState.Remove("seed");
            pair.OwnState.Remove("seed.db");
            pair.OwnState.Remove("seed.json");
        }
        else if (pair.Hook["VM_OUTCOME"] == "aborted")
            target.Request("revert", pair.Cutover.Id);
        target.Request("clean");
    }

    private void Report(Action action)
    {
        if (Attempt.Failure(action) is string cause)
            pair.Hook.Print(cause);
    }
}

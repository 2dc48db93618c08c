using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>Restores a snapshot of the source's member in the target.</summary>
internal sealed class FinalCopy(VersionPair pair)
{
    private readonly Server _source = pair.Source;
    private readonly Server _target = pair.Target;

    public void Run()
    {
        Membership members = SourceCheck.Run(pair);
        string cluster = $"{_source.ReadStatus().Header.ClusterId}";
        int limit = int.TryParse(pair.Hook["VM_MAX_PAUSE_MS"], out int milliseconds) ? (milliseconds / 1000) + 1 : 1;
        pair.Hook.Progress(0, "restoring a snapshot");
        // The snapshot carries the alarm, so the target also rejects writes until it is activated.
        if (pair.SourceState.ManagesWrites)
            Attempt.Require(_source.BlockWrites, $"Cannot block writes to version {pair.From}.");
        pair.OwnState.WriteNote("auth-changes", $"{Metrics.Of(_source).AuthChanges}");

        ControlPipe control = pair.TargetState.Control;
        if (new SnapshotSocket(pair.TargetState) is { Exists: true } socket)
        {
            long length = 0;
            string contents = Restore.Capture(_source, () => length = Send(socket));
            control.Request("load", $"{limit}", pair.Cutover.Id, $"{length}", $"{members}".Replace(' ', ','), cluster, contents);
            return;
        }
        control.Request("restore", $"{limit}", pair.Cutover.Id, cluster, pair.Options.EncodeCredentials()[0]);
        Attempt.Require(_target.RequireRunning, $"Version {pair.To} did not start with the restored data. See its log.", limit);
    }

    private long Send(SnapshotSocket socket)
    {
        if (pair.SourceState.Control.Exists)
        {
            byte[] start = Snapshots.Begin(_source);
            bool isValid = false;
            long length = socket.Send(output => isValid = Snapshots.TryCopy(start, pair.SourceState.Database, output));
            if (isValid)
                return length;
        }
        pair.Hook.Print("The database's file is changing or unreadable, so etcd sends the snapshot.");
        return socket.Send(output => Snapshots.Save(_source, output));
    }
}

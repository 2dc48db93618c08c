using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>The migrate and reverse hook. It makes the target equal to the source, in either direction.</summary>
internal sealed class Copy
{
    private const double LongestSaveSeconds = 0.5;

    private readonly ServerPair _servers;
    private readonly Server _source;
    private readonly Server _target;
    private readonly Topology _topology;
    private readonly TopologyCopy _place;
    private readonly Limits _limits;
    private readonly ICopyMethod _method;
    private readonly InactiveChanges _changes;

    public Copy(Options options, CutoverPlan plan)
    {
        _servers = ServerPair.Connect(options);
        (_source, _target) = _servers;
        _topology = new Topology(_servers);
        _place = new TopologyCopy(_servers, _topology);
        bool isLogical = plan.Method == CopyMethod.Logical;
        _limits = new Limits(_servers, isLogical);
        _method = isLogical ? new LogicalCopy(_servers, _topology) : new Replication(_servers);
        _changes = new InactiveChanges(_target, options.Cutover.To);
        Directory.CreateDirectory(options.Work());
    }

    /// <summary>Exists once a source without the lock has been paused instead.</summary>
    public static string PausedFile(Options options) => options.Work("paused");

    public void Precopy()
    {
        if (_method is Replication && _topology.IsReplicated)
            throw new SetbackException($"Replication was set up for {_source.Label} after the check. Switch again.");
        _changes.Collect(_servers, includesData: true);
        CheckLimits();
        _topology.Record();
        // The target may also have been a replica before the source lost all of its own.
        if (_topology.IsRebuilt || (!_target.Info.IsPrimary && !_target.IsAttached))
            _place.Run();
        new Verifier(_servers, _topology, _method).CopyAndCompare();
        _changes.RecordCopy();
    }

    public void Final()
    {
        _topology.AssertAsRecorded();
        _changes.Collect(_servers, includesData: false);
        CheckLimits();
        if (_topology.IsRebuilt)
            _place.AssertKept();
        if (_servers.IsShadow)
            FinishShadow();
        else
            FinishAndCompare();
        new SettingsCopy(_servers).Run();
        new UserCopy(_servers).Run();
        GuestEvidence.Complete(_servers.Options, _changes.Found());
        if (_topology.IsRebuilt)
            _place.Finish();

        // Replication has left a supervised target a snapshot, and the source's save points. The cleanup saves again.
        bool hasSnapshot = _method is Replication && _target.State.IsSupervised && !_target.Info.Has("aof_enabled");
        if (!hasSnapshot || _target.Info.RestartSeconds < LongestSaveSeconds)
            _target.Persist();
        _target.RestoreSettings();
        if (!_target.State.IsSupervised)
            return;
        _target.State.Send(Request.Complete);
        if (
            !_target.Info.Has("aof_enabled")
            && _target.IsVolatile()
            && !File.Exists(_source.State[RawText.Decode(_source["dbfilename"])])
        )
            _target.State.Send(Request.Transient);
    }

    private void CheckLimits()
    {
        _topology.Check();
        // A replica of a cluster redirects other reads.
        if (_topology.Nodes.Count > 0)
            _source.Call("READONLY");
        _limits.CheckDatabases();
        _limits.CheckMemory(_source);
    }

    private void FinishShadow()
    {
        _method.CatchUp();
        new Verifier(_servers, _topology, _method).CompareShadow();
        Finish();
    }

    private void FinishAndCompare()
    {
        using var comparison = new FinalComparison(_servers, _topology);
        StopWrites();
        comparison.TakeSourceChanges();
        // Discard commands that fenced clients have left in the source's buffers. None of them was acknowledged.
        _source.Call("CLIENT", "KILL", "TYPE", "normal");
        if (_topology.IsReplica)
        {
            comparison.RunOnReplica();
            return;
        }
        _method.CatchUp();
        comparison.TakeTargetChanges();
        Finish();
        comparison.Run();
    }

    private void Finish()
    {
        // The same data can take more memory in another version, which evicts keys once the copy is finished.
        _limits.CheckMemory(_target);
        _method.Finish();
    }

    private void StopWrites()
    {
        if (WriteLock.Of(_source).IsLocked)
            return;
        // The source's release cannot undo a lock, but this pause ends by itself.
        File.WriteAllText(PausedFile(_servers.Options), "");
        _source.Try("CLIENT", "PAUSE", $"{_servers.MaxPause}", "WRITE");
    }
}

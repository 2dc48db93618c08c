using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>
/// Stops replication between the versions, and restores the settings that the copy has changed. After an abort, the target
/// returns to the data that it had before.
/// </summary>
internal sealed class Cleanup(Options options)
{
    private readonly Cutover _cutover = options.Cutover;
    private readonly bool _isAborted = options.Hook["VM_OUTCOME"] == "aborted";

    public void Run()
    {
        if (_cutover.IsShadow)
        {
            // If the hook fails in the shadow's guest, it runs in the source's.
            using Server source = new Server(options, isOwn: !_cutover.RunsInTarget).Connect();
            source.RestoreAfterShadow();
            if (!_cutover.IsShadowReady)
                return;
        }
        Clean(isOwn: true, isTarget: _cutover.RunsInTarget);
        // The older release's hook runs while the newer guest is down.
        if (!_cutover.IsShadow && _cutover.RunsInTarget == _cutover.IsForward)
            Clean(isOwn: false, isTarget: !_cutover.RunsInTarget);
        Files.DeleteFolder(options.Work());
        if (_cutover.IsCommitted)
        {
            InactiveChanges.Forget(options, isOwn: true);
            InactiveChanges.Forget(options, isOwn: false);
        }
        if (_cutover.IsShadow || !_cutover.RunsInNewer || (options.Hook["VM_MIGRATE_FROM"] ?? _cutover.To) == _cutover.To)
            return;
        InactiveChanges.WatchStale(options, isOwn: _isAborted == _cutover.RunsInTarget, _isAborted ? _cutover.To : _cutover.From);
    }

    private void Clean(bool isOwn, bool isTarget)
    {
        using var server = new Server(options, isOwn);
        // A server that is down loses all temporary changes.
        if (!server.TryOpen())
            return;
        if (isOwn && server.State.IsSupervised)
            server.State.Send(Request.StopTracking);
        if (isTarget && !_cutover.IsShadow && server.State.IsSupervised)
        {
            if (_isAborted)
                server.State.Send(Request.Revert, _cutover.Id);
            server.State.Send(Request.Forget);
            if (!server.TryOpen())
                return;
        }
        if (server.LogIn() is string error)
        {
            // Without this folder, no copy has started from this guest.
            if (Directory.Exists(options.Work()))
                throw new HookException($"Cannot log in to {server.Label}: {error}");
            return;
        }
        server.Detach();
        server.RestoreSettings();
        if (isTarget && _isAborted && !server.State.IsSupervised)
            LogicalCopy.RestoreExpiryTimes(server);
        if (!isOwn && (isTarget ? _isAborted : _cutover.IsCommitted))
            LockEarlierRecipe(server);
        if (!isTarget)
            ReleaseSource(server);
        // A large server has not saved in the pause, and a replica has saved before its primary had the last writes.
        else if (
            _cutover.IsCommitted
            && (!server.Info.IsPrimary || server.Info.Has("rdb_changes_since_last_save"))
            && !server.Info.Has("aof_enabled")
            && !server.IsVolatile()
        )
            server.Try("BGSAVE", "SCHEDULE");
    }

    private void ReleaseSource(Server source)
    {
        if (File.Exists(Copy.PausedFile(options)))
            source.Try("CLIENT", "UNPAUSE");
        // An append-only file of plain commands omits the pending ids of deleted stream entries.
        if (_isAborted && File.Exists(SourceLog.RewrittenFile(source)))
            source.StartRewrite();
        // A stale cluster would fail over by itself, and its gossip would disturb the nodes that the next copy sets up.
        if (_cutover.IsCommitted && source.Info.Has("cluster_enabled") && source.State.IsSupervised)
            source.State.Send(Request.Isolate);
    }

    // An earlier recipe has no lock. Its activate hook does promote a replica of this address, and nothing listens on port 1.
    private void LockEarlierRecipe(Server server)
    {
        if (
            !server.State.IsSupervised
            && File.Exists(server.State["users.acl"])
            && server.Info["config_file"] == ""
            && !WriteLock.Of(server).IsLocked
        )
            server.Try("REPLICAOF", options.Link, "1");
    }
}

using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Copies by making the target a replica of the source.</summary>
internal sealed class Replication(ServerPair servers) : ICopyMethod
{
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;

    private long Lag => _source.Info.Number("master_repl_offset") - _target.Info.Number("slave_repl_offset");

    /// <summary>The target gets the writes during a full sync only at its end, so this bounds their lag.</summary>
    public static long LongestSyncSeconds(Options options) => Words.Number(Files.ReadOrEmpty(SyncFile(options)));

    public void Precopy()
    {
        CatchUp(interval: 50);
        // Clients kept writing while the target rewrote its append-only file.
        CatchUp(interval: 50);
    }

    public bool Advance()
    {
        for (_source.Refresh(); IsReplicating(); Thread.Sleep(1))
        {
            if (Lag <= 0)
                return true;
        }
        return false;
    }

    // The target remembers it.
    public void SavePosition() { }

    public void CatchUp() => CatchUp(interval: 1);

    public void Finish()
    {
        _target.Detach();
        _target.RestoreSettings();
    }

    private static string SyncFile(Options options) => options.Work($"sync-{options.Cutover.Id}");

    private bool IsReplicating() =>
        _target.Refresh().IsLinked && _target.IsAttached && _target.Info["master_replid"] == _source.Info["master_replid"];

    private void CatchUp(int interval)
    {
        var clock = Stopwatch.StartNew();
        for (_source.Refresh(); ; Thread.Sleep(interval))
        {
            if (!IsReplicating())
                Start();
            servers.Report(0.9, "replicating", Lag);
            if (Lag <= 0)
                break;
        }
        if (clock.ElapsedMilliseconds / 1000 is var seconds && seconds > LongestSyncSeconds(servers.Options))
            RawText.WriteFile(SyncFile(servers.Options), $"{seconds}");
        _target.AwaitRewrite();
    }

    private void Start()
    {
        long attempts = _source.Info.Number("sync_full");
        new CopyTarget(servers).Prepare();
        Configure();
        _target.Call("REPLICAOF", servers.Options.Link, $"{_source.Port}");
        for (var silence = Stopwatch.StartNew(); _source.Refresh() is var source && !IsReplicating(); Thread.Sleep(100))
        {
            if (source.Has("connected_slaves") || _target.Info.IsLoading)
                silence.Restart();
            if (silence.Elapsed.TotalSeconds > 15)
                throw new HookException(
                    $"Replication to {_target.Label} does not start. Its log has the reason."
                        + (_source.IsTls ? " Each version must trust the other's certificate, or set REDIS_COPY to logical." : "")
                );
            if (source.Number("sync_full") - attempts > 3)
                throw new HookException(
                    $"Replication to {_target.Label} failed 3 times. Check its log, disk space and client-output-buffer-limit."
                );
            servers.Report(0.1, "copying the snapshot", source.Number("used_memory_dataset"));
        }
    }

    private void Configure()
    {
        if (!servers.IsShadow)
        {
            // These only save time, which is not worth a change to the source of a shadow.
            _source.Override("repl-diskless-sync-delay", "0");
            _source.Override("repl-disable-tcp-nodelay", "no");
            _target.Override("replica-read-only", "yes");
            // A supervised target has kept its files, and stores the snapshot. Any other keeps its data until it has read it.
            _target.Override("repl-diskless-load", _target.State.IsSupervised ? "disabled" : "swapdb");
        }
        _target.Override("replica-ignore-maxmemory", "yes");
        if (_source.IsTls || _target["tls-replication"] == "yes")
            _target.Override("tls-replication", _source.IsTls ? "yes" : "no");
        // The source must recognize this replica by its address.
        _target.Override("replica-announce-ip", "");
        _target.Override("masteruser", servers.Options.User);
        _target.Override("masterauth", _source.Password);
    }
}

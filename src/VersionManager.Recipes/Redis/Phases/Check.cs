using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Refuses what cannot be copied, and describes the copy. Changes nothing.</summary>
internal sealed class Check(ServerPair servers)
{
    // Redis 8 comes with these. Their keys are found by type.
    private static readonly string[] Bundled = ["bf", "ReJSON", "search", "timeseries"];

    private readonly Options _options = servers.Options;
    private readonly Hook _hook = servers.Hook;
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;
    private readonly Topology _topology = new(servers);
    private readonly List<string> _notes = [];

    public string Run()
    {
        bool isLogical = CheckMethod(servers);
        _topology.Check();
        _notes.Add(Describe(isLogical));
        if (_topology.Nodes.Count > 0)
            _source.Call("READONLY");
        var limits = new Limits(servers, isLogical && !_topology.IsReplica);
        limits.CheckDatabases();
        limits.CheckMemory(_source);
        limits.CheckTypes(TimeSpan.FromMinutes(1));
        CheckPersistence();
        var access = new AccessComparison(servers);
        // The daemon shows a limited number of warnings, so the important ones come first.
        if (_target.IsOwn)
            CheckNewerRelease(access);
        new SentinelCheck(servers, _topology.SentinelState).Run();
        new Bind(_options).Compare(_source, _target);
        access.Run();
        new SettingsComparison(servers).Run();
        CheckComparison(isLogical);
        if (_target["aclfile"].Length == 0 && _source.Users().Count > 1)
            _notes.Add("Without an aclfile, ACL users last until a restart.");
        if (_source.Info.Has("number_of_cached_scripts"))
            _notes.Add("Clients must reload cached scripts.");
        return string.Join(' ', _notes);
    }

    private static void Require(Server server, params string[] commands)
    {
        if (commands.FirstOrDefault(name => !server.HasCommand(name)) is string missing)
            throw new HookException(
                $"The copy needs the command {missing}, which {server.Label} lacks or hides with rename-command."
            );
    }

    private string Describe(bool isLogical) =>
        _topology.IsReplica ? $"Makes {_target.Label} a replica of {_topology.Primary.Host}:{_topology.Primary.Port}."
        : !isLogical ? $"Replicates to {_target.Label}."
        : $"Logical copy to {_target.Label}{(_topology.Followers > 0 ? " and its replicas" : "")}: expect a longer pause, "
            + $"up to about {_source.Info.CopyMilliseconds / 1000 + 1} s if it cannot be incremental.";

    // These checks do not depend on the data. Returns whether the copy is a logical one.
    private bool CheckMethod(ServerPair direction)
    {
        (Server source, Server target) = direction;
        bool isLogical = direction.NeedsLogicalCopy(_topology.IsReplicated);
        Require(source, "CONFIG", "CLIENT", "ACL");
        Require(target, "CONFIG", "ACL");
        CheckModules(source, target, isLogical);
        if (isLogical && Math.Min(source.Info.Series, target.Info.Series) < 700)
            throw new HookException(
                $"A logical copy from {source.Label} to {target.Label} needs Redis 7.0 or newer on both sides."
            );
        Require(source, isLogical ? ["BGREWRITEAOF"] : ["PSYNC", "REPLCONF"]);
        Require(target, isLogical ? ["SCAN", "FUNCTION", "SCRIPT", "EVAL", "EVALSHA"] : ["REPLICAOF"]);
        Require(target, isLogical && !target.State.IsSupervised ? ["MULTI", "EXEC"] : []);
        Require(
            target,
            !target.Info.Has("aof_enabled") ? ["SAVE"]
                : target.State.IsSupervised ? []
                : ["SWAPDB"]
        );
        Require(target, _topology.IsRebuilt ? ["WAIT", _topology.Nodes.Count > 0 ? "CLUSTER" : "REPLICAOF"] : []);
        return isLogical;
    }

    private void CheckModules(Server source, Server target, bool isLogical)
    {
        foreach (string name in source.Info.Modules.Except(["vectorset", .. isLogical ? [] : target.Info.Modules]))
        {
            if (
                !isLogical
                || !Bundled.Contains(name)
                || (name == "search" && source.Try("FT._LIST") is not { IsOk: true, Values: [] })
            )
                throw new HookException($"The data of the module '{name}' cannot be copied to {target.Label}.");
            if (source == _source && !target.Info.Modules.Contains(name))
                _hook.Warn($"The commands of the module '{name}' are missing in {target.Label}.");
        }
    }

    private void CheckComparison(bool isLogical)
    {
        _ = Keyspace.BytesPerSecond(_hook);
        if (Keyspace.FindObstacle(servers) is string obstacle)
            _hook.Warn($"Only the key counts of the copy will be compared, because {obstacle}.");
        KnownBugs.Warn(servers, isLogical);
    }

    private void CheckPersistence()
    {
        long required = WriteLock.Of(new SettingsCopy(servers).Result).Required;
        if (required > _topology.Followers && !_topology.IsReplica && !servers.IsShadow)
            throw new HookException($"With '{WriteLock.CountName} {required}', {_target.Label} would reject all writes.");
        if (_target.Info.Has("aof_enabled") || _topology.IsReplica)
            return;
        // Optimistic (500 MB per second), so that only hopeless attempts are refused.
        long saving = _source.Info.Number("used_memory_dataset") / 500_000;
        if (saving >= servers.MaxPause)
            throw new HookException(
                $"With 'appendonly no', {_target.Label} needs over {saving} ms to save the data. "
                    + "Turn it on, or increase -MaxPause."
            );
        _notes.Add("With 'appendonly no', the pause includes a SAVE.");
    }

    private void CheckNewerRelease(AccessComparison access)
    {
        string unmatched = Path.Join(_hook["VM_PREDECESSOR_STATE"], $"{Options.OfAllServers(_hook).Count}");
        if (File.Exists(new StateFolder(unmatched).Initial))
            throw new HookException($"The older release runs more servers. Add its redis.{Path.GetFileName(unmatched)}.conf.");
        try
        {
            CheckMethod(new ServerPair(_target, _source));
            access.CheckWayBack();
        }
        catch (HookException error)
        {
            _hook.Warn($"Going back with the data will be refused: {error.Message}");
        }
        CheckOwner();
        if (new Bind(_options).IsStock)
            _hook.Warn(Bind.StockWarning);
        if (!_options.MayLock)
            _hook.Warn($"The release has an activate hook of its own, so {_target.Label} accepts writes while it is not active.");
    }

    // Another user can neither use the older version's supervising process, nor give the socket the same owner.
    private void CheckOwner()
    {
        string folder = _options.Other.Folder;
        var stat = new Tool("stat", ["-L", "--format=%U", folder, "/proc/self"], [], messages => string.Join(' ', messages));
        if (!Directory.Exists(folder) || stat.Run().Split('\n') is not [string owner, string self, _] || owner == self)
            return;
        string remedy = $"Build the release with -User {owner}, as {_source.Label} has.";
        if (_options.Socket is not null)
            throw new HookException($"The socket would belong to another user, which changes who can connect. {remedy}");
        if (!Libc.IsExecutable(folder))
            _hook.Warn($"With different users, a rollback has the limits of an earlier recipe. {remedy}");
    }
}

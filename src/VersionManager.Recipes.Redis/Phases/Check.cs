using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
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
    private readonly Options _options = servers.Options;
    private readonly Hook _hook = servers.Hook;
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;
    private readonly Topology _topology = new(servers);

    public Decision Run(CopyHistory history)
    {
        bool isLogical = history.SetbackOf(CopyMethod.Physical) is not null || servers.NeedsLogicalCopy(_topology.IsReplicated);
        var method = new MethodCheck(
            CheckedServer.Observe(_source),
            CheckedServer.Observe(_target),
            isLogical,
            _topology.IsRebuilt,
            IsCluster: _topology.Nodes.Count > 0
        );
        _hook.Report(
            ClientList.Parse(RawText.Decode(_source.Try("CLIENT", "LIST") is { IsOk: true, Values: [var list] } ? list : ""))
        );
        _hook.Report(method.Check());
        _topology.Check();
        if (_topology.Nodes.Count > 0)
            _source.Call("READONLY");
        var limits = new Limits(servers, isLogical && !_topology.IsReplica);
        limits.CheckDatabases();
        limits.CheckMemory(_source);
        bool areTypesChecked = limits.CheckTypes(TimeSpan.FromMinutes(1));
        _ = Keyspace.BytesPerSecond(_hook);
        List<Finding> findings =
        [
            .. Describe(isLogical),
            .. Compare(method, AccessComparison.Observe(servers, method.Source, method.Target)),
        ];
        if (!areTypesChecked)
            findings.Add(Limits.TypesPartlyChecked.Of());
        if (_target["aclfile"].Length == 0 && _source.Users().Count > 1)
            findings.Add(Finding.Note("Without an aclfile, ACL users last until a restart."));
        if (_source.Info.Has("number_of_cached_scripts"))
            findings.Add(Finding.Fact(PlanTopic.Clients, "Clients must reload cached scripts."));
        return new(isLogical ? CopyMethod.Logical : CopyMethod.Physical, findings);
    }

    private Finding[] Compare(MethodCheck method, AccessComparison access)
    {
        (string source, string target, bool isUpgrade) = (_source.Label, _target.Label, _target.IsOwn);
        long required = servers.IsShadow ? 0 : WriteLock.Of(access.Settings.Result).Required;
        bool isBackLogical = new ServerPair(_target, _source).NeedsLogicalCopy(_topology.IsReplicated);
        MethodCheck back = method with { Source = method.Target, Target = method.Source, IsLogical = isBackLogical };
        string seed = isUpgrade && _topology.SentinelState.Length > 0 ? Sentinel.Seed(_options) ?? "" : "";
        bool isMonitored = _source.Try("PUBSUB", "CHANNELS", "__sentinel__:hello").Values is [_];
        string? member = _options.Cutover.Members.Length > 1 ? $"{_hook["VM_ADDRESS"]}:{_target.Port}" : null;
        // The daemon shows a limited number of warnings, so the important ones come first.
        return
        [
            .. _topology.IsReplica ? [] : method.CheckPrimary(required, _topology.Followers, servers.MaxPause),
            .. isUpgrade ? UpgradeCheck.Observe(_options).Check(source, target, [.. back.Check(), .. access.CheckWayBack()]) : [],
            .. servers.IsShadow ? [] : new SentinelCheck(_topology.SentinelState).Check(access, seed, isMonitored),
            .. Bind.Of(_options).Compare(source, _source["bind"], target, _target["bind"], isUpgrade),
            .. access.Check(),
            .. new SettingsComparison(access.Settings, target, member).Check(),
            .. method.CheckComparison(Keyspace.FindObstacle(servers), _source.Call("INFO", "commandstats")[0]),
        ];
    }

    private IEnumerable<Finding> Describe(bool isLogical)
    {
        yield return Finding.Note(
            _topology.IsReplica ? $"Makes {_target.Label} a replica of {_topology.Primary.Host}:{_topology.Primary.Port}."
            : isLogical ? $"Logical copy to {_target.Label}{(_topology.Followers > 0 ? " and its replicas" : "")}."
            : $"Replicates to {_target.Label}."
        );
        yield return Finding.Note("Copies keys, functions, ACL users and settings.");
        yield return Finding.Fact(PlanTopic.Pause, "Copies and compares the last changes.");
        if (isLogical && !_topology.IsReplica)
            yield return Finding.Fact(
                PlanTopic.Pause,
                $"Takes up to about {_source.Info.CopyMilliseconds / 1000 + 1} s if the copy cannot be incremental."
            );
        if (servers.IsShadow)
            yield break;
        yield return Finding.Fact(PlanTopic.Clients, "All clients are disconnected, and subscribers must subscribe again.");
        yield return Finding.Fact(
            PlanTopic.Rollback,
            $"Version {_options.Cutover.From} gets no later writes, so going back needs a full copy."
        );
    }
}

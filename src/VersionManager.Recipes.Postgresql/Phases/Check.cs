using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Pooling;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>
/// Names everything that cannot be copied, or else what will differ and what will lengthen the pause. Leaves no change.
/// </summary>
internal sealed class Check(ServerPair servers, CopyHistory history)
{
    private readonly Hook _hook = servers.Hook;
    private readonly Cutover _cutover = servers.Cutover;
    private readonly Replication _replication = new(servers);
    private readonly ConcurrentBag<string> _untried = [];
    private List<Finding> _findings = [];

    // The copy of Switch-AppVersion -CopyOnly, which has taken its disk space already.
    private readonly CopyPlan? _finished = CopyPlan.Load(servers);

    public Decision Run()
    {
        servers.Options.Validate();
        using IDisposable staging = ServerPair.Lock();
        CopyMethod method = Examine();
        if (_cutover.IsRebuild)
            _findings = [.. CheckRebuild(), .. _findings.Select(RebuildDecision.Relax)];
        _findings = [.. _hook.Consent.Judge(_findings)];
        if (_findings.Texts(Severity.Refusal) is [_, ..] refusals)
        {
            // The last line is truncated for display, so the hook's output also lists the findings.
            foreach (Finding finding in ServerFirst(_findings))
                _hook.Print($"{finding.Severity.ToString().ToLowerInvariant()}: {Hook.OneLine($"{finding}")}");
            throw new HookException($"Cannot copy version {_cutover.From} to {_cutover.To}: {string.Join("; ", refusals)}.");
        }
        // A rebuild tries them after it has released the lock, for which the check of a rollback waits.
        if (
            _finished is null
            && !_cutover.IsRebuild
            && method is CopyMethod.Logical or CopyMethod.Physical or CopyMethod.Reloaded
        )
            TryDefinitions(method.Basis());
        return new(method, [.. ServerFirst(_findings)]);
    }

    /// <summary>The method and all findings, without a trial and without failing for a refusal.</summary>
    public Decision Preview()
    {
        servers.Options.Validate();
        CopyMethod method = Examine();
        return new(method, _hook.Consent.Judge(ServerFirst(_findings)));
    }

    /// <summary>Only the first warnings are shown, and those of many databases must not displace the server's.</summary>
    public static IEnumerable<Finding> ServerFirst(IEnumerable<Finding> findings) =>
        findings.OrderBy(each => each.Database is not null);

    private CopyMethod Examine()
    {
        using IDisposable shared = servers.Sessions.Share();
        ServerDecision.Version(_cutover.From, servers.Source.Major, isNewer: !_cutover.IsForward).Require();
        ServerDecision.Version(_cutover.To, servers.Target.Major, isNewer: _cutover.IsForward).Require();
        (List<Finding> pooling, List<PoolerConsole> poolers) = _cutover.IsRebuild
            ? ([], [])
            : new Pooler(servers.Options).Check(servers);

        if (servers.MovesClients)
            _hook.Report(ClientListing.Of(servers.Source, poolers));

        CopyMethod method = servers.Source.IsStandby || servers.Target.IsStandby ? CheckStandby() : CheckPrimary();
        if (new PatroniCluster(servers).IsUsed)
            _findings.AddRange(new PatroniDecision(servers.Request, PatroniFacts.Observe(servers)).Findings());
        _findings.AddRange(new ConsumerCheck(servers).Run());
        _findings.AddRange(CollationCheck.Run(servers, keepsTarget: method == CopyMethod.Followed));
        _findings.AddRange(pooling);
        IEnumerable<Finding> outline = _cutover.IsShadow
            ? PlanOutline.OfRehearsal()
            : PlanOutline.OfSwitch(servers.Request, method, poolers.Count > 0);
        if (method.Restarts())
            outline = [.. RestartDecision.Outline(method), .. outline.Where(fact => fact.Topic == PlanTopic.Clients)];
        _findings.InsertRange(0, outline);
        return method;
    }

    private void TryDefinitions(CopyMethod method)
    {
        var trial = new Trial(servers, isLogical: method == CopyMethod.Logical);
        if (Rebuild.IsRunning() || trial.TargetHasUnfinishedCopy())
            _findings.Add(Setbacks.TrialSkipped.Of(_cutover.To));
        else
            trial.Run(except: _untried);
    }

    private Finding[] CheckRebuild()
    {
        const string IsBeingCopied = """
            SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_[0-9a-f]+_[0-9]+$' AND active)
                OR EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'vmproxy_cutover precopy' AND usename = user)
            """;
        bool hasOtherCopy = Rebuild.IsRunning() || servers.Source.Value<bool>(IsBeingCopied);
        return RebuildDecision.Obstacles(_cutover.To, new ReverseReplication(servers).Obstacle(), hasOtherCopy);
    }

    public static T Read<T>(Server server, string script, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(RawText.Decode(server.Psql().Scripts(script).Run()), type)!;

    private static ServerRole RoleOf(Server server) =>
        !server.IsStandby ? ServerRole.Primary
        : Standby.IsStreaming(server) ? ServerRole.Streaming
        : ServerRole.Disconnected;

    private CopyMethod CheckStandby()
    {
        var roles = new RoleFacts(
            RoleOf(servers.Source),
            RoleOf(servers.Target),
            _cutover.Members.Length,
            new PatroniCluster(servers).IsUsed,
            BaseBackup.Obstacle(servers.Options)
        );
        if (StandbyDecision.Roles(servers.Request, roles) is [_, ..] findings)
        {
            _findings.AddRange(findings);
            return CopyMethod.Standby;
        }
        bool builds = _cutover.IsForward && _finished is null;
        if (builds)
            _findings.AddRange(
                ServerDecision.Space(BaseBackup.Size(servers.Source) * 11 / 10, servers.FreeBytes(servers.Target))
            );
        _findings.AddRange(CheckReplicas());
        _findings.Add(Finding.Note(builds ? "Builds each standby from the new primary" : "Each standby follows its primary"));
        return CopyMethod.Standby;
    }

    private CopyMethod CheckPrimary()
    {
        CopyMethod method = ChooseMethod();
        if (!method.Restarts())
        {
            CheckCopy(method, _replication.Facts);
            return method;
        }
        CheckCopy(method.Basis(), RestartDecision.WithoutReplication(_replication.Facts));
        _findings = [.. RestartDecision.Remaining(_findings, method), .. new RestartPhases(servers, method).Check()];
        return method;
    }

    /// <summary>Of the prepared transactions, it has only the abandoned ones.</summary>
    public static SourceFacts ReadSource(Server source) =>
        Read(source, "check-server", CatalogJson.Default.SourceFacts) with
        {
            PreparedTransactions = PreparedDrain.FindAbandoned(source),
        };

    private void CheckCopy(CopyMethod method, CopyFacts copy)
    {
        (Server source, Server target) = (servers.Source, servers.Target);
        var decision = new CopyDecision(copy, method);
        _findings.AddRange(decision.Findings());
        SourceFacts sourceFacts = ReadSource(source);
        FollowerSpace space = FollowerLimits.Space(servers.Options);
        long discarded = Teardown.DiscardedBytes(target);
        if (_cutover.IsForward && !_cutover.IsShadow)
        {
            (string? obstacle, string? bug) = (new ReverseReplication(servers).Obstacle(), decision.ReverseObstacle());
            obstacle ??= CollationCheck.ReverseObstacle(source);
            FollowerSpace afterCopy = space with { Free = space.Free + (_finished is null ? discarded - sourceFacts.Bytes : 0) };
            _findings.Add(MethodDecision.WayBack(_cutover.From, obstacle, bug, afterCopy));
        }
        Tablespaces? tablespaces = _finished is null ? new(servers, method) : null;
        var facts = new PrimaryFacts(
            servers.Request,
            sourceFacts,
            Read(target, "describe-target", CatalogJson.Default.TargetFacts),
            method
        )
        {
            IsFinished = _finished is not null,
            FreeBytes = Math.Max(0, servers.FreeBytes(target) + discarded - (_cutover.IsRebuild ? space.Reserve : 0)),
            BytesElsewhere = tablespaces?.BytesElsewhere ?? 0,
            PauseCopyBytes = _replication.Facts.PauseCopyBytes,
            UnreachableDatabases = [.. source.UnreachableDatabases().Select(database => database.Name)],
        };
        List<Func<IEnumerable<Finding>>> checks =
        [
            new ServerDecision(facts).Findings,
            () => tablespaces?.Findings() ?? [],
            CheckReplicas,
            () => BackupCheck.Run(servers),
            () => new SettingsComparison(servers).Findings(method == CopyMethod.Physical && _finished is null),
        ];
        // A follower has the same templates, or it would not be usable.
        foreach (Database database in source.Databases().Where(each => !each.IsTemplate || method != CopyMethod.Followed))
            checks.Add(() => CheckDatabase(database, facts, decision));
        var results = new Finding[checks.Count][];
        int jobs = Connections.Parallelism(3, source.Value<int>(Connections.CountFree));
        Concurrently.ForEach([.. checks.Index()], jobs, check => results[check.Index] = [.. check.Item()]);
        _findings.InsertRange(0, results.SelectMany(found => found));
    }

    private CopyMethod ChooseMethod()
    {
        if (_finished is not null)
            return _finished.Method;
        if (servers.MovesClients && servers.Options.CopyMethod == RestartDecision.Option)
        {
            string? obstacle = RestartDecision.ConversionObstacle(_replication.Facts, Conversion.Obstacle(servers));
            _findings.AddRange(MethodDecision.CopyIsLogical.When(_cutover.IsForward && obstacle is not null, obstacle));
            return obstacle is null ? CopyMethod.Converted : CopyMethod.Reloaded;
        }
        if (history.SetbackOf(_cutover.IsForward ? CopyMethod.Physical : CopyMethod.Followed) is not null)
            return CopyMethod.Logical;
        if (!_cutover.IsForward)
        {
            FollowState? usable = new ReverseReplication(servers).Usable(out Finding? warning);
            if (warning is not null)
                _findings.Add(warning);
            return usable is null ? CopyMethod.Logical : CopyMethod.Followed;
        }
        bool isPhysical = new PhysicalCopy(servers, _replication).IsChosen(out Finding[] warnings);
        _findings.AddRange(warnings);
        return isPhysical ? CopyMethod.Physical : CopyMethod.Logical;
    }

    private Finding[] CheckReplicas() =>
        _cutover.IsShadow
            ? []
            : StandbyDecision.Replicas(
                Read(servers.Source, "check-replicas", CatalogJson.Default.ReplicaFacts),
                _cutover.Members
            );

    /// <summary>Reads the facts about one database of the source.</summary>
    public static (DatabaseFacts Objects, ExpressionFacts Expressions) Observe(
        ServerPair servers,
        Database database,
        CopyDecision decision
    )
    {
        Tool psql = servers
            .Source.Psql(database.Name)
            .Set("limit_mb", servers.Options.PauseCopyMegabytes)
            .Set("schema", "pg_temp")
            .Set("avoided", decision.AvoidedIn(database.Name))
            .Set("is_maintenance", database.Name == servers.Source.Maintenance)
            .Scripts("tables", "as-owner", "check-database", "check-expressions", "list-loaded-names");
        string[] lines = servers.Source.Examine(database.Name, psql).Split('\n');
        return (
            JsonSerializer.Deserialize(lines[0], CatalogJson.Default.DatabaseFacts)! with
            {
                Missing = LoadedNames.FindMissing(servers, database, lines[2]),
            },
            JsonSerializer.Deserialize(lines[1], CatalogJson.Default.ExpressionFacts)!
        );
    }

    private IEnumerable<Finding> CheckDatabase(Database database, PrimaryFacts facts, CopyDecision decision)
    {
        (DatabaseFacts objects, ExpressionFacts expressions) = Observe(servers, database, decision);
        var judged = new DatabaseDecision(facts, objects, expressions);
        if (!judged.AllowsTrial)
            _untried.Add(database.Name);
        return judged.Findings();
    }
}

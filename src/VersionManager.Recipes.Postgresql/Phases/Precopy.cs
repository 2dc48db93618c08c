using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>Copies the source while it serves, streams changes until the lag is small, and verifies the result.</summary>
internal sealed class Precopy(ServerPair servers, CutoverPlan decided)
{
    private readonly Hook _hook = servers.Hook;
    private readonly Cutover _cutover = servers.Cutover;
    private readonly Replication _replication = new(servers);
    private readonly ReverseReplication _reverse = new(servers);
    private readonly PatroniCluster _patroni = new(servers);

    // What was wrong in a follower. If a full copy replaces it, the evidence still names that.
    private readonly List<string> _replaced = [.. decided.History.Differences()];

    public void Run()
    {
        _hook.Begin(0, "Preparing the servers");
        if (_cutover.IsForward && servers.Target.IsStandby && !servers.Source.IsStandby)
            PromoteTarget();
        using IDisposable staging = ServerPair.Lock();
        ControlSocket.TrySend(ManagerCommands.Release, _hook);
        Directory.CreateDirectory(servers.Work);
        Files.Sync(Path.GetDirectoryName(servers.Work)!);
        Files.Sync(servers.Options.State);

        // A repeated pre-copy continues with a finished copy.
        CopyPlan? plan = CopyPlan.Load(servers);
        if ((decided.Method == CopyMethod.Standby) != servers.Source.IsStandby)
            throw new SetbackException(FinalCopy.RolesChanged);
        if (!servers.Source.IsStandby && servers.MovesClients)
            PreparedDrain.Sample(servers);
        if (decided.Method.Restarts())
        {
            if (plan is null)
                ClearServers();
            new RestartPhases(servers, decided.Method).Precopy();
            return;
        }
        if (servers.Source.IsStandby)
        {
            if (plan is null)
                Teardown.Slots(servers.Target);
            new Standby(servers).Seed();
            new CopyPlan(CopyMethod.Standby, [], new([], [])).Save(servers);
        }
        else if (plan is not null)
            Finish(Synchronize(plan, isNew: false));
        else
            Finish(decided.Method == CopyMethod.Followed ? FromFollower() : Synchronize(Copy(), isNew: true));
        ControlSocket.TrySend(ManagerCommands.PrepareFinal, _hook);
    }

    // The roles have changed since an earlier copy, and the check could not examine a standby.
    private void PromoteTarget()
    {
        if (CopyPlan.Load(servers) is not null)
            throw new HookException(FinalCopy.RolesChanged);
        _patroni.Leave();
        if (!servers.Target.Value<bool>("SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote(true, 600) ELSE true END"))
            throw new HookException($"Version {_cutover.To} is a standby, and its promotion has not finished.");
        servers.ForgetTarget();
        throw new SetbackException(FinalCopy.RolesChanged);
    }

    private CopyPlan FromFollower()
    {
        using IDisposable shared = servers.Sessions.Share();
        if (_reverse.Usable(out Finding? warning) is not FollowState state)
            throw GiveUp(warning ?? MethodDecision.ReverseReplicationEnded.Of("it has not started"));
        try
        {
            return Synchronize(new CopyPlan(CopyMethod.Followed, state.Streamed, state.Baseline), isNew: false);
        }
        catch (HookException error)
        {
            throw GiveUp(Setbacks.ReverseReplicationFailed.Of(error.Message));
        }
    }

    private SetbackException GiveUp(Finding warning)
    {
        _hook.Report([warning]);
        return new(warning.Message, _replaced);
    }

    private void ClearServers()
    {
        _hook.Begin(0, "Preparing the servers");
        if (!_cutover.IsForward && _reverse.State?.Differences is string earlier)
            _replaced.Insert(0, $"all data, after a difference in {earlier}");
        if (!_cutover.IsForward && _reverse.State is not null)
            ReverseReplication.StopFollowing(servers.Target);
        _reverse.Forget();
        VerifierState.Delete(servers.Options);
        SharedComparison.Forget(servers);
        if (_cutover.IsForward)
            _patroni.Leave();
        Teardown.All(servers.Target);
        ConsumerSlots.Drop(servers.Target);
        // The slots of standbys that an aborted cutover has built would retain all WAL of this copy.
        if (_cutover.IsForward && _cutover.Members.Length > 1)
            servers.Target.Execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active");
        Teardown.All(servers.Source);
        BaseBackup.Clear(servers, _cutover.Id);
    }

    private CopyPlan Copy()
    {
        ClearServers();
        Server source = servers.Source;
        List<string> shared;
        using (Session session = source.Open())
            shared = Baseline.Survey(source, session, isBaseline: true);
        List<Database> databases = source.Databases();
        var baseline = new Baseline(
            shared,
            [.. databases.Where(d => d.IsTemplate).Select(d => Baseline.Record(source, d.Name, d.Name))]
        );
        List<Database> streamed = [.. databases.Where(database => !database.IsTemplate)];

        var physical = new PhysicalCopy(servers, _replication);
        if (decided.Method == CopyMethod.Physical)
            physical.Install(databases, Build(physical, streamed));
        else
            new LogicalCopy(servers, _replication).Run(databases);
        if (_cutover.IsForward && _patroni.IsUsed)
            _patroni.Found();
        // Otherwise a checkpoint could slow the pause, or a restart right after it.
        servers.Target.Execute("CHECKPOINT");
        return new CopyPlan(decided.Method, streamed, baseline);
    }

    // pg_upgrade refuses some data that a dump can carry, such as columns of type regproc.
    private string Build(PhysicalCopy physical, List<Database> streamed)
    {
        try
        {
            void CopyFiles(UpgradeSetup setup, Tablespaces tablespaces) =>
                new FileCopy(servers, new(setup, [], Position: 0)).TakeBackup(tablespaces);
            return physical.Build(streamed, FileCopy.IsPossible(servers) ? CopyFiles : null);
        }
        catch (HookException error) when (servers.Options.CopyMethod == "auto" && _hook.Activity == PhysicalCopy.Upgrading)
        {
            BaseBackup.Clear(servers, _cutover.Id);
            Teardown.All(servers.Source);
            throw GiveUp(Setbacks.PgUpgradeFailed.Of(error.Message));
        }
    }

    private CopyPlan Synchronize(CopyPlan plan, bool isNew)
    {
        using IDisposable shared = servers.Sessions.Share();
        CatchUp(plan);
        _hook.Begin(0.9, "Verifying the copy");
        Verify(plan, isNew);
        // The verifier has competed with replication.
        CatchUp(plan);
        _hook.Activity = null;
        if (servers.MovesClients && plan.Method != CopyMethod.Followed)
            servers.ForEach(plan.Streamed, CheckRefreshedViews);
        using Session server = servers.Source.Open();
        return plan with
        {
            Baseline = plan.Baseline.AssertUnchanged(servers.Source, server),
            Standbys = _cutover.IsShadow ? [] : Standby.Of(server),
        };
    }

    private void CheckRefreshedViews(Database database)
    {
        using Session session = servers.Source.Open(database.Name);
        List<(string, long)> views = session.Query(
            """
            SELECT textsend(oid::regclass::text), pg_total_relation_size(oid) FROM pg_class
            WHERE relkind = 'm' AND oid IN (SELECT to_regclass(object) FROM vmproxy_cutover.ddl_log WHERE command ~ '^REFRESH')
            """,
            row => (Session.Name(row, 0), row.GetInt64(1))
        );
        MethodDecision.RefreshedViews(database.Name, views, servers.Options.MaxPause).Require();
    }

    private void CatchUp(CopyPlan plan)
    {
        CarryRoles(plan);
        foreach (Database database in plan.Streamed)
        {
            using Session source = servers.Source.Open(database.Name);
            using Session target = servers.Target.Open(plan.CopyOf(database));
            _hook.Activity = "Catching up";
            _replication.StartWatching();
            _replication.CatchUp(source, target);
        }
        CarryRoles(plan);
    }

    private void CarryRoles(CopyPlan plan)
    {
        using RoleReplication? roles = RoleReplication.Of(servers, plan);
        if (roles is null)
            return;
        using Session source = servers.Source.Open();
        roles.Carry(source);
        roles.RenewLogin();
    }

    private void Verify(CopyPlan plan, bool isNew)
    {
        using Session source = servers.Source.Open();
        using var verifier = new Verifier(servers, plan.Streamed, plan.CopyOf, () => CarryRoles(plan));
        CopyAge age =
            !isNew ? CopyAge.Followed
            : plan.Method == CopyMethod.Physical ? CopyAge.Upgraded
            : CopyAge.Restored;
        // A consumer would see a repair as changes.
        Evidence evidence = verifier.BeforePause(age, canRepair: !_cutover.IsShadow && ConsumerSlot.Read(source).Count == 0);
        List<CatalogDifference> shared = SharedComparison.UnderWrites(
            servers,
            comparison => comparison.OfCopy(isStaged: plan.Method == CopyMethod.Logical),
            () =>
            {
                CatchUp(plan);
                return true;
            }
        );
        evidence = CatalogDifference.AddTo(evidence, shared.Select(each => each with { Recurs = isNew }), servers.Options);
        // A change of the source is the better explanation.
        if (evidence.Differences.Count > 0)
            plan.Baseline.AssertUnchanged(servers.Source, source);
        Replication.AssertUnchanged(servers.Source, evidence.Differences.Count > 0 ? plan.Streamed : []);
        string[] standbys = _cutover.Members.Length > 1 ? ["standbys: they replay the WAL of the verified primary"] : [];
        evidence = evidence with
        {
            Repaired = [.. _replaced, .. evidence.Repaired],
            NotCompared = [.. standbys, .. evidence.NotCompared],
        };
        if (evidence.Differences.Count > 0)
            _replaced.Add($"all data, after a difference in {DifferenceException.List(evidence.Differences)}");
        _replaced.AddRange([.. evidence.Differences, .. evidence.Repaired]);
        Verifier.Conclude(_hook, evidence);
    }

    private void Finish(CopyPlan plan)
    {
        plan = plan with { WayBack = null };
        plan.Save(servers);
        if (_cutover.IsShadow)
            return;
        using var verifier = new Verifier(servers, plan.Streamed, plan.CopyOf);
        // Standbys and consumers can take hours, and the servers do not keep their WAL for the verifier.
        using (new Keeper(verifier, Pass.Slice))
            PrepareSwitch(plan);
        verifier.Save();
    }

    private void PrepareSwitch(CopyPlan plan)
    {
        _replication.AdvanceCounters(plan.Method);
        if (_cutover.Members.Length > 1)
        {
            var standbys = new Standby(servers);
            if (_cutover.IsForward)
                standbys.Announce();
            standbys.AwaitAll(Math.Min(_patroni.IsUsed ? int.MaxValue : plan.Standbys.Count, _cutover.Members.Length - 1));
        }
        if (_cutover.IsForward)
            new Archiving(servers).FlushSource();
        if (_patroni.IsUsed)
            plan = plan with { Patroni = _patroni.Synchronize() };
        if (_cutover.IsForward && (_reverse.Obstacle() ?? CollationCheck.ReverseObstacle(servers.Source)) is null)
        {
            try
            {
                _replication.AssertReversible(plan);
                plan = plan with { WayBack = _reverse.Prepare(plan) };
            }
            catch (HookException error)
            {
                _hook.Report([Setbacks.ReverseReplicationCannotStart.Of(error.Message)]);
            }
        }
        plan = plan with { Consumers = new ConsumerSlots(servers).Prepare(plan) };
        // Standbys and consumers may have taken long, and the pause would have to make up for that time.
        if (_cutover.Members.Length > 1 || plan.Consumers.Count > 0)
            _replication.AdvanceCounters(plan.Method);
        plan.Save(servers);
        _hook.Activity = null;
    }
}

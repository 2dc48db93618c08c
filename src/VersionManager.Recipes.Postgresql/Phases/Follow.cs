using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>
/// The follow hook. It keeps reverse replication healthy or ends it, and reports whether a rollback would be quick.
/// </summary>
internal sealed class Follow(ServerPair servers)
{
    private static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SubscribeLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);
    private readonly ReverseReplication _reverse = new(servers);
    private readonly Hook _hook = servers.Hook;
    private string? _loginError;
    private volatile bool _hasLoggedIn;

    private Server Older => servers.Cutover.RunsInTarget ? servers.Source : servers.Target;

    public void Run()
    {
        try
        {
            _hook.FollowWarning = FollowerLimits
                .Space(servers.Options)
                .Warning(_hook.Require("VM_APPLICATION"), servers.Cutover.To);
            Task work = Task.Factory.StartNew(MaintainAndReport, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            if (AwaitUnlessOlderHangs(work))
                work.GetAwaiter().GetResult();
            else
                _hook.Readiness(false, $"Version {servers.Cutover.To} does not respond.");
        }
        // The removal of an ended replication can fail or wait for a server, and operators must learn of the end meanwhile.
        catch (HookException error) when (_hook["VM_PHASE"] == "follow" && _reverse.State is { Ended: not null } ended)
        {
            _hook.Print(error.Message);
            ReportEnd(ended);
        }
    }

    // A statement in a frozen server never returns, and the last report would stand until the daemon kills the hook.
    private bool AwaitUnlessOlderHangs(Task work)
    {
        while (Task.WaitAny([work], ProbeInterval) < 0)
        {
            try
            {
                if (_hasLoggedIn && _hook["VM_PHASE"] == "follow")
                    Older.Open().Dispose();
            }
            catch (NoResponseException)
            {
                return work.IsCompleted;
            }
            catch (HookException)
            {
                // The server has responded, or the statement fails too.
            }
        }
        return true;
    }

    private void MaintainAndReport()
    {
        FollowerLimits.Publish(servers.Options);
        FollowerLimits.Enforce(servers.Options);
        using IDisposable staging = ServerPair.Lock();
        FollowState? state = _reverse.State;
        // A promoted standby and a restored base backup have the objects of reverse replication, but not its slots.
        if (state is null or { IsRemoved: true } && (servers.Cutover.Members.Length > 1 || _hook["VM_PHASE"] == "unfollow"))
        {
            _reverse.RemoveSchemas(cutover: "");
            if (_hook["VM_PHASE"] == "follow")
                new Archiving(servers).ResumeAfterFailover();
        }
        if (_hook["VM_PHASE"] == "unfollow")
        {
            if (state is not null)
                Maintain(state with { Ended = state.Ended ?? "a version was stopped, exported or replaced" });
        }
        else if (state is null)
            ReportWithoutState();
        else if (state.Ended is null && (Patroni.MayPromote(servers.Source) || (IsOlderUp() && Patroni.MayPromote(Older))))
            _hook.Readiness(false, "Patroni is restarting a leader.");
        else if (Maintain(state) is var now && now.Ended is not null)
            ReportEnd(now);
        else if (!now.IsSubscribed)
            _hook.Readiness(false, $"Version {servers.Cutover.To} has not subscribed yet.");
        else
            Report(now, staging);
    }

    /// <summary>Starts replication, or ends it if it cannot go on. An older server that is down catches up later.</summary>
    public FollowState Maintain(FollowState state)
    {
        if (state.IsRemoved)
            return state;
        state = _reverse.Inspect(state);
        bool isOlderUp = IsOlderUp();
        if (isOlderUp && state is { Ended: null, IsSubscribed: false })
        {
            try
            {
                state = _reverse.Subscribe(state);
            }
            catch (HookException error)
            {
                // The older server may be restarting. The slots keep every change meanwhile.
                DateTimeOffset now = TimeProvider.System.GetUtcNow();
                string reason = $"version {Older.Version} could not subscribe: {error.Message}";
                _hook.Print(reason);
                state = state with
                {
                    Stall = state.Stall ?? new("", now),
                    Ended = now - state.Stall?.Since > SubscribeLimit ? reason : null,
                };
            }
        }
        else if (isOlderUp)
            state = _reverse.InspectOlder(state);
        if (state.Ended is null)
            return Remember(state);
        _reverse.End(state);
        VerifierState.Delete(servers.Options);
        if (!isOlderUp)
            return state;
        ReverseReplication.StopFollowing(Older);
        Teardown.All(Older);
        ConsumerSlots.Drop(Older);
        return _reverse.Save(state with { IsRemoved = true });
    }

    private FollowState Remember(FollowState state) =>
        _reverse.State is { } saved
        && saved.Stall == state.Stall
        && saved.Baseline.Templates.SequenceEqual(state.Baseline.Templates)
            ? state
            : _reverse.Save(state);

    private bool IsOlderUp()
    {
        // Each attempt takes ten seconds if the server is frozen.
        if (_loginError is not null)
            return false;
        try
        {
            return _hasLoggedIn = Older.Major > 0;
        }
        catch (HookException error)
        {
            _hook.Print(_loginError = error.Message);
            return false;
        }
    }

    private void ReportWithoutState()
    {
        if (!servers.Source.IsStandby)
        {
            string? obstacle = _reverse.Obstacle();
            string why = obstacle is null ? " on this node" : $", because {obstacle}";
            _hook.Readiness(false, $"There is no reverse replication{why}.", needsRebuild: obstacle is null);
        }
        else if (Older.IsStandby && Standby.IsStreaming(Older))
            _hook.Readiness(true, $"The standby of version {Older.Version} streams from its primary.");
        else
            _hook.Readiness(false, $"Version {Older.Version} is not a streaming standby on this node.");
    }

    // Returns false while migrations that are on their way keep the older server from having the same roles.
    private bool CarryRoles(FollowState state)
    {
        const int LockTimeoutSeconds = 2;
        using Session newer = servers.Source.Open();
        using var roles = new RoleReplication(servers, state);
        try
        {
            List<string> kept = roles.Carry(newer, LockTimeoutSeconds);
            if (IsOlderUp())
                roles.RenewLogin();
            if (kept.Count == 0)
                return true;
            string position = newer.Value<string>("SELECT pg_current_wal_insert_lsn()::text");
            if (!Arrives(newer, state, position))
                return false;
            List<string> stillKept = roles.Carry(newer, LockTimeoutSeconds);
            return stillKept.Find(kept.Contains) is string role ? throw RoleReplication.Undroppable(role) : stillKept.Count == 0;
        }
        catch (SqlException error) when (error.State == ServerDigest.LockNotAvailable)
        {
            return false;
        }
    }

    private static bool Arrives(Session newer, FollowState state, string position)
    {
        for (int attempt = 0; attempt < 20; attempt++, Thread.Sleep(100))
        {
            if (state.Streamed.All(database => ApplyFailure.HasReached(newer, state.SlotPrefix() + database.Oid, position)))
                return true;
        }
        return false;
    }

    private void Report(FollowState state, IDisposable staging)
    {
        bool hasRoles;
        try
        {
            hasRoles = IsOlderUp() && CarryRoles(state);
        }
        catch (ChangeException error)
        {
            ReportEnd(Maintain(state with { Ended = error.Change }));
            return;
        }
        (long lag, bool isStreaming, string position) = (0, false, "");
        // Workers connect a moment after their subscription is created.
        for (int attempt = 0; attempt < 20 && !isStreaming; attempt++)
        {
            Thread.Sleep(attempt == 0 ? 0 : 100);
            using Session session = servers.Source.Open();
            (lag, isStreaming, position) = session.Query(
                """
                SELECT greatest(max(pg_current_wal_lsn() - coalesce(write_lsn, confirmed_flush_lsn)), 0)::bigint,
                    bool_and(state IS NOT DISTINCT FROM 'streaming') IS TRUE, concat(min(confirmed_flush_lsn - '0/0'))
                FROM pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid WHERE starts_with(slot_name, $1)
                """,
                row => (row.GetInt64(0), row.GetBoolean(1), row.GetString(2)),
                state.SlotPrefix()
            )[0];
        }
        string older = servers.Cutover.To;
        bool isOlderUp = IsOlderUp();
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        // A worker that fails and restarts is briefly streaming too.
        ApplyFailure? failure = isOlderUp ? _reverse.FindFailure(state) : null;
        bool isFailing = failure is { Kind: not StallKind.Busy };
        Stall? stall =
            !isFailing ? null
            : state.Stall?.Position == position ? state.Stall
            : new Stall(position, now);
        if (failure?.Kind == StallKind.Permanent || now - stall?.Since > StallLimit)
        {
            ReportEnd(Maintain(state with { Stall = stall, Ended = $"version {older} {failure!.Reason}" }));
            return;
        }
        // A worker needs a moment to start, so a suspicion counts from its second time.
        bool isStalled = failure?.Kind == StallKind.Rejected || (isFailing && stall == state.Stall);
        Remember(state with { Stall = stall });

        if (!isOlderUp || !isStreaming || !hasRoles || failure is not null)
        {
            string status = !isOlderUp ? $"is not reachable. {_loginError}" : $"{failure?.Reason ?? "is catching up"}.";
            // A lag of 0 would suggest that the next write arrives too.
            _hook.Readiness(false, $"Version {older} {status}", lag > 0 ? lag : null, isStalled);
            return;
        }
        CopySequences(state);
        foreach (Database database in state.Streamed)
        {
            using Session session = servers.Source.Open(database.Name);
            PruneMigrations(session);
            IdleSender.LowerPriority(session, state.SlotPrefix() + database.Oid);
        }
        Counters.Advance(servers.Source, Older, new(Counters.Quick, Counters.Quick));
        // The check of a rollback must not wait for the verifier.
        staging.Dispose();
        Verify(state, lag);
    }

    private void ReportEnd(FollowState state) =>
        _hook.Readiness(
            false,
            $"Reverse replication has ended, because {state.Ended}.",
            isStalled: state.Stall is not null,
            needsRebuild: true
        );

    // They are not replicated, and a rollback with -AcceptDataLoss has no final copy.
    private void CopySequences(FollowState state)
    {
        foreach (Database database in state.Streamed)
        {
            using Session source = servers.Source.Open(database.Name);
            using Session target = Older.Open(database.Name);
            try
            {
                Array.ForEach([source, target], session => session.Execute($"SET {Server.ShortLockTimeout}"));
                Replication.CopySequences(source, target);
            }
            catch (SqlException error) when (ServerDigest.IsTransient(error))
            {
                // A client has locked a sequence, or the migration that adds it is on its way.
                _hook.Print(error.Message);
            }
        }
    }

    // A table that gets its key after its rows sends those as migrations. The older server reads them from the WAL.
    private static void PruneMigrations(Session session) =>
        session.Execute(
            """
            DO $$BEGIN
                IF pg_table_size('vmproxy_cutover.migrations') > 8 << 20 THEN
                    SET LOCAL synchronous_commit = off;
                    LOCK vmproxy_cutover.migrations NOWAIT;
                    TRUNCATE vmproxy_cutover.migrations;
                END IF;
            EXCEPTION WHEN lock_not_available THEN
            END$$
            """
        );

    // Unlogged tables do not outlast a failure anyway. Unlike pg_relation_size, this waits for no lock.
    private List<string> UnreplicatedTables(Database database)
    {
        using Session session = servers.Source.Open(database.Name);
        return session.Query(
            """
            SELECT textsend(relation::text) FROM (
                SELECT relation FROM vmproxy_cutover.user_relations WHERE (relkind, relpersistence) = ('r', 'p')
                EXCEPT TABLE vmproxy_cutover.published
            ) tables WHERE (pg_stat_file(pg_relation_filepath(relation), true)).size > 0 ORDER BY 1
            """,
            row => $"{Session.Name(row, 0)} of database {database.Name}"
        );
    }

    private void Verify(FollowState state, long lag)
    {
        var verifier = new Verifier(servers, state.Streamed, carryRoles: () => CarryRoles(state));
        (Evidence evidence, bool isVerified, string[] oversized) = verifier.InBackground(checksIndexes: true);
        verifier.Dispose();
        List<CatalogDifference> shared = SharedComparison.UnderWrites(
            servers,
            each => each.OfFollower(),
            () => CarryRoles(state)
        );
        evidence = CatalogDifference.AddTo(evidence, shared, servers.Options);
        Verifier.Report(_hook, evidence);
        if (evidence.Differences.Count == 0)
        {
            string? obstacle = new RollbackPreview(servers, state).FindObstacle(verifier.Unstreamed);
            string[] unreplicated = [.. state.Streamed.SelectMany(UnreplicatedTables)];
            new FollowerStatus(Older.Version, isVerified, obstacle, oversized, unreplicated, verifier.Unstreamed).Report(
                _hook,
                lag
            );
            return;
        }
        string tables = DifferenceException.List(evidence.Differences);
        string reason = $"version {Older.Version} differs in {tables}";
        using (ServerPair.Lock())
            ReportEnd(Maintain(state with { Ended = reason, Differences = tables }));
    }
}

using System.Diagnostics;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Logical replication from the source to the target, with a slot and a subscription for each database.</summary>
internal sealed class Replication(ServerPair servers)
{
    private const string RaisedException = "P0001";

    // Several databases may subscribe at once, and one role owns all subscriptions.
    private static readonly Lock Subscribing = new();

    private readonly Lock _observing = new();
    private long _lastConnected = Stopwatch.GetTimestamp();
    private (string Position, long Senders) _last;
    private int _reconnections;

    /// <summary>Observed at the first use, so that all steps of a hook decide alike.</summary>
    public CopyFacts Facts
    {
        get
        {
            lock (_observing)
                return field ??= CopyFacts.Observe(servers);
        }
        private set;
    }

    public string SlotOf(Database database) => $"vmproxy_cutover_{servers.Cutover.Id}_{database.Oid}";

    /// <summary>Gives a database's copy the values of its sequences.</summary>
    public static void CopySequences(Session source, Session target) =>
        target.Execute(
            "SELECT vmproxy_cutover.run($1)",
            source.Value<byte[]>(
                $"SELECT textsend(({File.ReadAllText(Options.SqlFile("export-sequences")).TrimEnd().TrimEnd(';')}))"
            )
        );

    /// <summary>Starts streaming the transactions that commit at or after a position. Repeating it changes nothing.</summary>
    public static void Subscribe(ServerPair servers, Server from, Server to, Subscription subscription)
    {
        // The publisher prints replicated values with the settings of an ordinary session.
        string output = from.PlainPsql(subscription.Database)
            .With(
                "--command=SELECT name || '=' || setting FROM pg_settings "
                    + "WHERE name IN ('lc_monetary', 'extra_float_digits', 'bytea_output')"
            )
            .Run();
        Tool subscribe = to.Loader(subscription.Copy)
            .WithVariable("SOURCE_CONNECTION", ConnectionTo(servers, from, subscription.Database, from.Password))
            .Set("slot", subscription.Slot)
            .Set("position", subscription.Position)
            .Set("stops_on_error", subscription.StopsOnError)
            .Set("settings", string.Join('\n', [.. to.WorkerSettings, output.TrimEnd()]))
            .Scripts("subscribe");
        lock (Subscribing)
            to.Execute(
                """
                DO $$BEGIN
                    IF to_regrole('vmproxy_cutover_apply') IS NULL THEN CREATE ROLE vmproxy_cutover_apply SUPERUSER LOGIN; END IF;
                END$$
                """
            );
        subscribe.Run();
    }

    public static string ConnectionTo(ServerPair servers, Server from, string database, string password) =>
        ConnectionInfo.Format([
            ("host", servers.AddressOf(from.Version)),
            ("port", $"{servers.Options.Port}"),
            ("user", servers.Options.Superuser),
            ("dbname", database),
            ("password", password),
            ("connect_timeout", "10"),
            // Only since 15 does a subscriber ask for all of these. Other styles can exchange days and months, or round numbers.
            // With local_preload_libraries, vmcompose fails every other login during its pause.
            (
                "options",
                $"-c datestyle=ISO -c intervalstyle=postgres -c extra_float_digits=3 -c search_path= -c {Server.Untracked}"
                    + " -c local_preload_libraries="
            ),
        ]);

    /// <exception cref="ChangeException">A database has had DDL.</exception>
    public static void AssertUnchanged(Server server, List<Database> streamed)
    {
        foreach (Database database in streamed)
        {
            using Session session = server.Open(database.Name);
            string change = session.Value<bool>("SELECT to_regproc('vmproxy_cutover.find_change') IS NULL")
                ? "the recipe's schema was dropped"
                : session.Query("SELECT textsend(concat(vmproxy_cutover.find_change()))", row => Session.Name(row, 0))[0];
            if (change.Length > 0)
                throw new ChangeException($"{change} in database {database.Name}");
        }
    }

    /// <summary>The state of the recipe's slots. The last number changes when a sender reconnects.</summary>
    public static (long Lag, bool IsConnected, string Position, long Senders) Measure(Session source) =>
        source.Query(
            """
            SELECT greatest(max(pg_current_wal_lsn() - coalesce(write_lsn, confirmed_flush_lsn)), 0)::bigint,
                bool_and(active) IS TRUE, concat(min(confirmed_flush_lsn - '0/0')), coalesce(sum(active_pid), 0)
            FROM pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid
            WHERE slot_name ~ '^vmproxy_cutover_' AND slot_type = 'logical'
            """,
            row => (row.GetInt64(0), row.GetBoolean(1), row.GetString(2), row.GetInt64(3))
        )[0];

    /// <summary>Installs the recipe's schema in a database of the source, and publishes its tables.</summary>
    public void Publish(Database database, CopyMethod method)
    {
        Tool publish = WithSchemaOptions(
                servers.Source.Psql(database.Name),
                new CopyDecision(Facts, method).AvoidedIn(database.Name)
            )
            .Set("rebuild", servers.Cutover.IsRebuild ? servers.Cutover.Id : "")
            .Scripts("publish");
        RunNamingDdl(database, () => publish.Run());
    }

    /// <summary>Runs a step that reads a database of the source.</summary>
    /// <exception cref="ChangeException">It has failed after DDL, such as the drop of a table.</exception>
    public void RunNamingDdl(Database database, Action step)
    {
        try
        {
            step();
        }
        catch (HookException) when (IsInstalled())
        {
            AssertUnchanged(servers.Source, [database]);
            throw;
        }

        bool IsInstalled()
        {
            using Session session = servers.Source.Open(database.Name);
            return session.Value<bool>("SELECT to_regproc('vmproxy_cutover.find_change') IS NOT NULL");
        }
    }

    /// <summary>
    /// Judges the roles' code in a database again, once its snapshot is taken. A role may have added some since the check, and
    /// the event trigger reports only what follows the publication.
    /// </summary>
    public List<RoleCode> CheckRoleCode(Database database, CopyMethod method)
    {
        long[] avoided = new RoleCodeDecision(Facts, method).Avoided(database.Name);
        List<RoleCode> code = RoleCode.Observe(servers.Source, database);
        // Without DDL, the source still has the definitions of the snapshot.
        AssertUnchanged(servers.Source, database.IsTemplate ? [] : [database]);
        lock (_observing)
            Facts = Facts with { Code = [.. Facts.Code.Where(each => each.Database != database.Name), .. code] };
        RoleCode[] published =
        [
            .. code.Select(each => each with { IsStreamed = each.IsStreamed && !avoided.Contains(each.Relation) }),
        ];
        // It is too late to leave further tables to the pause.
        var decision = new RoleCodeDecision(Facts with { Code = published, PauseCopyBytes = -1 }, method);
        servers.Hook.Consent.Judge(decision.Findings()).Require();
        return code;
    }

    /// <summary>Gives a restored database the same schema and publication. The source hides them from every dump.</summary>
    public void PublishCopy(Database database)
    {
        // Without the extension plpgsql, nothing is hidden.
        const string Clear =
            $"{DatabaseDump.DropGuard} DROP SCHEMA IF EXISTS vmproxy_cutover CASCADE; "
            + "DROP PUBLICATION IF EXISTS vmproxy_cutover;";
        string tables = servers.Source.Psql(database.Name).Scripts("export-publication").Run();
        string avoided = CopyDecision.Literal(new CopyDecision(Facts, CopyMethod.Logical).Avoided());
        WithSchemaOptions(servers.Target.Loader(database.Staged()), avoided)
            .With("--file=-")
            .Run($"SET synchronous_commit = off;\nBEGIN; {Clear}\n{PsqlSession.Include("install")}COMMIT;\n{tables}");
    }

    /// <summary>Asks the publications, because sizes and options may have changed since they were created.</summary>
    /// <exception cref="HookException">The way back would lose changes, or run a role's code as a superuser.</exception>
    public void AssertReversible(CopyPlan plan)
    {
        var decision = new CopyDecision(Facts, plan.Method);
        if (decision.Code.ReverseObstacle() is string obstacle)
            throw new HookException(obstacle);
        Trait[] traits = [.. decision.UnsafeBackward()];
        foreach (Database database in traits.Length == 0 ? [] : plan.Streamed)
        {
            using Session session = servers.Source.Open(database.Name);
            const string IsAffected = """
                SELECT count(*) > 0 FROM vmproxy_cutover.published, vmproxy_cutover.traits(relation) trait
                WHERE trait = ANY ($1::text[])
                """;
            if (session.Value<bool>(IsAffected, CopyDecision.Literal(traits)))
                throw new HookException(decision.ReverseObstacle() ?? $"a known bug affects database {database.Name}");
        }
    }

    /// <summary>Moves the target's transaction ids and OIDs beyond the source's.</summary>
    public void AdvanceCounters(CopyMethod method)
    {
        servers.Hook.Activity = "Advancing transaction ids and OIDs";
        if (!Counters.Advance(servers.Source, servers.Target, new(Counters.Usual, Counters.Usual)))
            Counters.Advance(servers.Source, servers.Target, new CopyDecision(Facts, method).Limits());
    }

    public void Subscribe(Database database, string copy, string position) =>
        Subscribe(
            servers,
            servers.Source,
            servers.Target,
            new(database.Name, copy, SlotOf(database), position, StopsOnError: true)
        );

    /// <summary>Sends markers until one arrives promptly.</summary>
    public void CatchUp(Session source, Session target)
    {
        while (true)
        {
            WatchSlots(source, target);
            long marker = SendMarker(source);
            if (HasArrived(source, target, marker, "50 ms"))
                return;
            HasArrived(source, target, marker, "1 s");
        }
    }

    /// <summary>A sentence about the first database whose copy makes no progress.</summary>
    public string Explain(CopyPlan plan)
    {
        foreach (Database database in plan.Streamed)
        {
            using Session source = servers.Source.Open(database.Name);
            using Session target = servers.Target.Open(plan.CopyOf(database));
            if (ApplyFailure.Find(source, target) is { Kind: not StallKind.Busy } failure)
                return Explain(failure);
        }
        return Explain(failure: null);
    }

    /// <summary>Starts the time that replication has to connect.</summary>
    public void StartWatching() => _lastConnected = Stopwatch.GetTimestamp();

    private static long SendMarker(Session source)
    {
        long marker = Random.Shared.NextInt64(1, long.MaxValue);
        source.Execute("CALL vmproxy_cutover.assert_replicable()");
        source.Execute("INSERT INTO vmproxy_cutover.markers VALUES ($1)", marker);
        return marker;
    }

    private Tool WithSchemaOptions(Tool psql, string avoided) =>
        psql.Set("blocks_ddl", servers.Options.BlocksDdl).Set("avoided", avoided);

    private bool HasArrived(Session source, Session target, long marker, string timeout)
    {
        try
        {
            return target.Value<bool>("SELECT vmproxy_cutover.await_marker($1, $2::interval)", marker, timeout);
        }
        catch (SqlException error) when (error.State == RaisedException)
        {
            // An error has disabled the subscription.
            throw new HookException($"Replication has stopped. {Explain(ApplyFailure.Find(source, target))}");
        }
    }

    private string Explain(ApplyFailure? failure) =>
        failure is null ? "The target's log has the cause." : $"Version {servers.Cutover.To} {failure.Reason}.";

    // Slots retain WAL, so this fails if replication stays disconnected, fails repeatedly or falls too far behind.
    private void WatchSlots(Session source, Session target)
    {
        (long lag, bool isConnected, string position, long senders) = Measure(source);
        // A subscription that cannot apply a change may keep trying.
        if (position != _last.Position)
            _reconnections = 0;
        else if ((senders != _last.Senders || !isConnected) && ++_reconnections % 2 == 0)
        {
            ApplyFailure? failure = ApplyFailure.Find(source, target);
            if (failure is { Kind: >= StallKind.Rejected } || (_reconnections >= 20 && senders != _last.Senders))
                throw new HookException($"Replication keeps failing at the same change. {Explain(failure)}");
        }
        _last = (position, senders);
        servers.Hook.Progress(0.9, "Catching up", lag);
        if (isConnected)
            StartWatching();
        if (Stopwatch.GetElapsedTime(_lastConnected) > TimeSpan.FromMinutes(1))
            throw new HookException(
                $"Replication has been disconnected for a minute. {Explain(ApplyFailure.Find(source, target))}"
            );
        if (lag >= servers.FreeBytes(servers.Source))
            throw new HookException($"The lag of {lag} bytes exceeds the free disk space. Switch when there are fewer writes.");
    }
}

/// <summary>A subscription to create.</summary>
/// <param name="Database">The publisher's database.</param>
/// <param name="Copy">The subscriber's database.</param>
/// <param name="Slot">A slot whose own position is not after <paramref name="Position"/>.</param>
/// <param name="Position">The copy has exactly the transactions that committed before this WAL position.</param>
/// <param name="StopsOnError">Whether an error disables it. A crash of the publisher counts as one.</param>
internal sealed record Subscription(string Database, string Copy, string Slot, string Position, bool StopsOnError);

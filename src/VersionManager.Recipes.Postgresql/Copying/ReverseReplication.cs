using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// After a switch, the older server follows the newer one, so that a rollback copies almost nothing. Whatever replication cannot
/// carry ends it, and never fails a client. A rollback then copies everything.
/// </summary>
internal sealed class ReverseReplication(ServerPair servers)
{
    /// <summary>
    /// A slot without a position in the older server. Its folder tells the activate hook to look for subscriptions.
    /// </summary>
    public const string FollowerSlot = "vmproxy_cutover_follower";

    private readonly string _file = FollowState.File(servers.Options);

    public FollowState? State => FollowState.Load(_file);

    private Server Newer => servers.Cutover.RunsInTarget ? servers.Target : servers.Source;

    private Server Older => servers.Cutover.RunsInTarget ? servers.Source : servers.Target;

    /// <summary>Whether this guest's server has slots of reverse replication. It needs no connection.</summary>
    public static bool HasSlots(Options options) =>
        Path.Join(options.Data, "pg_replslot") is string slots
        && Directory.Exists(slots)
        && Directory.GetDirectories(slots, "vmproxy_cutover_*_back_*").Length > 0;

    /// <summary>
    /// The older server is ahead of restored data, so it must not resume. Nothing else would drop the backup's slots, which may
    /// be of an earlier cutover. The server must be stopped.
    /// </summary>
    public static void EndAfterRestore(Options options)
    {
        if (FollowState.Load(FollowState.File(options)) is { } state)
            (state with { Ended = "the server was restored", IsRemoved = false }).Save(FollowState.File(options));
        string slots = Path.Join(options.Data, "pg_replslot");
        if (!Directory.Exists(slots))
            return;
        foreach (string slot in Directory.GetDirectories(slots, "vmproxy_cutover_*").Except([Path.Join(slots, FollowerSlot)]))
        {
            // The server deletes such a folder when it starts.
            if (!slot.EndsWith(".tmp", StringComparison.Ordinal))
                Files.MoveFolder(slot, $"{slot}.tmp");
        }
    }

    /// <summary>Why the source of an upgrade will not follow the target, or null if it will.</summary>
    public string? Obstacle() =>
        !servers.Options.WantsReverseReplication ? "POSTGRES_REVERSE_REPLICATION is no"
        : !CanFollow(Older)
            ? $"version {Older.Version} lacks the recipe's start script or activate hook, or has an earlier recipe"
        : !CanFollow(Newer) ? $"version {Newer.Version} lacks the recipe's start script or activate hook"
        : Older.BackgroundWriter(Older);

    /// <summary>Before the pause: watches the target for DDL from now on, and creates its slots.</summary>
    public FollowState Prepare(CopyPlan plan)
    {
        List<Baseline.Template> templates =
        [
            .. Older.Databases().Where(d => d.IsTemplate).Select(d => Baseline.Record(Newer, d.Name, plan.CopyOf(d))),
        ];
        var state = new FollowState(servers.Cutover.Id, [], new([], templates));
        Teardown.DropSlots(Newer, state.SlotPrefix());
        var streamed = new Database[plan.Streamed.Count];
        servers.ForEach(plan.Streamed, database =>
        {
            Newer.Loader(plan.CopyOf(database)).Set("cutover", state.Cutover).Scripts("prepare-reverse").Run();
            using Session session = Newer.Open(plan.CopyOf(database));
            long oid = session.Value<long>("SELECT oid::bigint FROM pg_database WHERE datname = current_database()");
            session.Execute("SELECT pg_create_logical_replication_slot($1::name, 'pgoutput')", state.SlotPrefix() + oid);
            streamed[plan.Streamed.IndexOf(database)] = database with { Oid = oid };
        });
        return state with { Streamed = [.. streamed] };
    }

    /// <summary>After the commit: subscribes the older server, from the position that the pause recorded.</summary>
    public FollowState Subscribe(FollowState state)
    {
        if (state.IsSubscribed)
            return state;
        Teardown.Slots(Older);
        ConsumerSlots.Drop(Older);
        Older.Execute(
            $"""
            SELECT pg_create_physical_replication_slot('{FollowerSlot}')
            WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '{FollowerSlot}')
            """
        );
        using (Session session = Older.Open())
            RoleReplication.Start(session, state);
        FollowerPassword.Save(Older.Password);
        servers.ForEach(state.Streamed, database =>
        {
            var subscription = new Subscription(
                database.Name,
                database.Name,
                state.SlotPrefix() + database.Oid,
                state.Start!,
                false
            );
            Replication.Subscribe(servers, Newer, Older, subscription);
        });
        return Save(state with { IsSubscribed = true });
    }

    /// <summary>Returns the state with a fresh baseline, or with the reason why it must end. Changes nothing.</summary>
    public FollowState Inspect(FollowState state)
    {
        if (state.Ended is not null)
            return state;
        if (!servers.Options.WantsReverseReplication)
            return state with { Ended = "POSTGRES_REVERSE_REPLICATION is no" };
        if (Newer.IsStandby)
            return state with { Ended = $"version {Newer.Version} has become a standby here" };
        try
        {
            using Session session = Newer.Open();
            Baseline baseline = (state.Baseline with { CarriesRoles = true }).AssertUnchanged(Newer, session);
            long slots = session.Value<long>(
                """
                SELECT count(*) FROM pg_get_replication_slots() s
                WHERE starts_with(slot_name, $1) AND to_jsonb(s) ->> 'wal_status' IS DISTINCT FROM 'lost'
                """,
                state.SlotPrefix()
            );
            // The instance manager may have dropped them just now.
            if (slots < state.Streamed.Count)
                return state with
                {
                    Ended = State?.Ended ?? "its slots were dropped, by another copy or by max_slot_wal_keep_size",
                };
            Replication.AssertUnchanged(Newer, state.Streamed);
            return state with { Baseline = baseline };
        }
        catch (ChangeException error)
        {
            return state with { Ended = $"replication does not carry a change in version {Newer.Version}: {error.Change}" };
        }
    }

    /// <summary>The same for the older server, which must be reachable.</summary>
    public FollowState InspectOlder(FollowState state)
    {
        try
        {
            if (state is not { Ended: null, IsSubscribed: true })
                return state;
            if (Older.IsStandby || Teardown.Subscribers(Older, onlyEnabled: true).Count < state.Streamed.Count)
                return state with { Ended = $"the subscriptions of version {Older.Version} were disabled or dropped" };
            Replication.AssertUnchanged(Older, state.Streamed);
            return state;
        }
        catch (ChangeException error)
        {
            return state with { Ended = $"version {Older.Version} was changed: {error.Change}" };
        }
    }

    /// <summary>Why the older server makes no progress, or null if it does. It must be reachable.</summary>
    public ApplyFailure? FindFailure(FollowState state)
    {
        using Session server = Newer.Open();
        string position = server.Value<string>("SELECT pg_current_wal_flush_lsn()::text");
        ApplyFailure? busy = null;
        foreach (Database database in state.Streamed)
        {
            if (ApplyFailure.HasReached(server, state.SlotPrefix() + database.Oid, position))
                continue;
            using Session publisher = Newer.Open(database.Name);
            using Session subscriber = Older.Open(database.Name);
            ApplyFailure? failure = ApplyFailure.Find(publisher, subscriber);
            if (failure is { Kind: not StallKind.Busy })
                return failure;
            busy ??= failure;
        }
        return busy;
    }

    /// <summary>
    /// Whether a rollback can rely on what the older server has. The warning says why not, or what the rollback will wait for. It
    /// is also null if the older server never followed.
    /// </summary>
    public FollowState? Usable(out Finding? warning)
    {
        warning = null;
        if (State is not { } saved)
            return null;
        FollowState state = InspectOlder(Inspect(saved));
        bool follows = state is { Ended: null, IsSubscribed: true };
        Finding? overfull = follows ? state.Streamed.Select(FindOverfull).FirstOrDefault(found => found is not null) : null;
        ApplyFailure? failure = follows && overfull is null ? FindFailure(state) : null;
        (bool isUsable, warning) = MethodDecision.Rollback(Older.Version, state, overfull, failure);
        return isUsable ? state : null;
    }

    /// <summary>Ends the older server's subscriptions, and moves its sequences beyond the rows that have arrived.</summary>
    public static void StopFollowing(Server older)
    {
        foreach (string database in older.IsStandby ? [] : Teardown.Subscribers(older))
            older.Loader(database).Scripts("stop-following").Run();
    }

    /// <summary>
    /// Records the reason, and removes the objects from the newer server, unless a later copy has replaced them.
    /// </summary>
    public FollowState End(FollowState state)
    {
        Teardown.DropSlots(Newer, state.SlotPrefix());
        Save(state);
        RemoveSchemas(state.Cutover);
        return state;
    }

    /// <summary>Removes the newer server's objects of a cutover's reverse replication, or with an empty id, of any.</summary>
    public void RemoveSchemas(string cutover)
    {
        // A client may have copied a database to a new template.
        foreach (Database database in Newer.IsStandby ? [] : Newer.Databases().Where(d => !d.IsTemplate || cutover is not ""))
        {
            const string Label = "SELECT concat(obj_description(to_regnamespace('vmproxy_cutover'), 'pg_namespace'))";
            using Session session = Newer.Open(database.Name);
            if (session.Value<string>(Label).Contains($"after cutover {cutover}", StringComparison.Ordinal))
                Teardown.Schema(Newer, database.Name);
        }
    }

    public FollowState Save(FollowState state, bool isDurable = true)
    {
        state.Save(_file, isDurable);
        return state;
    }

    public void Forget()
    {
        File.Delete(_file);
        Files.Sync(servers.Options.State);
    }

    // The pause would copy every large object and materialized view that has been written since the upgrade.
    private Finding? FindOverfull(Database database)
    {
        using Session session = Newer.Open(database.Name);
        // Unlike pg_table_size, the sizes of the files wait for no refresh.
        (long objects, long views) = session.Query(
            """
            SELECT (
                SELECT coalesce(sum(octet_length(data)), 0) FROM pg_largeobject WHERE loid IN (
                    SELECT loid FROM pg_largeobject
                    WHERE age(xmin) <= (SELECT age(oldest_transaction) FROM vmproxy_cutover.baseline))
            ), (
                SELECT coalesce(sum(greatest(f.relpages * 8192::bigint, size)), 0)
                FROM pg_class v JOIN pg_class f ON f.oid IN (v.oid, v.reltoastrelid),
                    pg_stat_file(pg_relation_filepath(f.oid), true)
                WHERE v.oid IN (SELECT to_regclass(object) FROM vmproxy_cutover.ddl_log WHERE command ~ '^REFRESH')
            )::bigint
            """,
            row => (row.GetInt64(0), row.GetInt64(1))
        )[0];
        return MethodDecision.Overfull(database.Name, objects, views, servers.Options.PauseCopyMegabytes);
    }

    private static bool CanFollow(Server server) => server.HasLabel(Configuration.FollowerLabel);
}

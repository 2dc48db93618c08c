using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Removes what this or an earlier cutover created in a server. A standby gets that from its primary.</summary>
internal static class Teardown
{
    public const string DropFollowerSlot =
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'vmproxy_cutover_follower'";

    /// <summary>Slots go first: they retain WAL, and the rest may have to wait for a lock.</summary>
    public static void All(Server server)
    {
        Slots(server);
        if (server.IsStandby)
            return;
        Discard(server);
        int jobs = Connections.Parallelism(Environment.ProcessorCount, server.Value<int>(Connections.CountFree));
        Concurrently.ForEach(server.Databases(), jobs, database => Schema(server, database.Name));
    }

    /// <summary>Also ends the sessions of earlier hooks. The caller must have none open.</summary>
    public static void Slots(Server server) => server.Execute(File.ReadAllText(Options.SqlFile("teardown-server")));

    /// <summary>Drops the logical slots whose names match a regular expression.</summary>
    public static void DropSlots(Server server, string pattern)
    {
        const string Slots = "FROM pg_replication_slots WHERE slot_name ~ $1 AND slot_type = 'logical'";
        using Session session = server.Open();
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                session.Execute($"SELECT pg_terminate_backend(active_pid) {Slots}", pattern);
                session.Execute($"SELECT pg_drop_replication_slot(slot_name) {Slots}", pattern);
                return;
            }
            catch (HookException) when (attempt < 500)
            {
                // The sender has not exited yet.
                Thread.Sleep(10);
            }
        }
    }

    public static void Schema(Server server, string database) => server.Loader(database).Scripts("teardown-database").Run();

    /// <summary>
    /// Drops the recipe's subscriptions, databases and roles. The databases are an unfinished copy, or the data that a finished
    /// one has replaced.
    /// </summary>
    public static void Discard(Server server)
    {
        Unsubscribe(server);
        server.Psql().Scripts("discard").Run();
    }

    /// <summary>The size of an unfinished copy, which the next copy drops first.</summary>
    public static long DiscardedBytes(Server server) =>
        server.Value<long>(
            "SELECT coalesce(sum(pg_database_size(oid)), 0)::bigint FROM pg_database WHERE datname ~ '^vmproxy_cutover_new_'"
        );

    public static void Unsubscribe(Server server)
    {
        foreach (string database in Subscribers(server))
        {
            // Without its slot, a subscription can be dropped while the other server is down.
            using Session session = server.Open(database);
            session.Execute("ALTER SUBSCRIPTION vmproxy_cutover DISABLE");
            session.Execute("ALTER SUBSCRIPTION vmproxy_cutover SET (slot_name = NONE)");
            session.Execute("DROP SUBSCRIPTION vmproxy_cutover");
        }
        server.Execute($"DROP ROLE IF EXISTS vmproxy_cutover_apply; {DropFollowerSlot}");
    }

    /// <summary>The databases that have the recipe's subscription.</summary>
    public static List<string> Subscribers(Server server, bool onlyEnabled = false)
    {
        using Session session = server.Open();
        return session.Query(
            """
            SELECT textsend(datname) FROM pg_database d JOIN pg_subscription ON subdbid = d.oid
            WHERE subname = 'vmproxy_cutover' AND (subenabled OR NOT $1)
            """,
            row => Session.Name(row, 0),
            onlyEnabled
        );
    }
}

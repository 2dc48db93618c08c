using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>Stops the writes that bypass the node's network fence: those on the socket and loopback, and of events.</summary>
internal static class Fence
{
    /// <summary>A role that is given replaces the one that the server will get back.</summary>
    public static void Raise(StateFolder state, Session server, Role? role = null)
    {
        if (role is not null || !File.Exists(state.Fence))
            StateFolder.Save(state.Fence, (role ?? Role.Of(server)).Values);
        if (server.Global("event_scheduler") == "ON")
            server.Execute("SET GLOBAL event_scheduler = OFF");
        // MariaDB's read_only exempts administrators. This also stops them, in each session that begins afterwards.
        if (server.IsMariaDb)
            server.Execute("SET GLOBAL tx_read_only = ON");
        // A session with a table lock would block the change, which also waits for commits in progress.
        EndSessions(server);
        server.Execute($"SET GLOBAL {Switch(server)} = ON");
        EndSessions(server);
    }

    public static bool IsRaised(Session server) =>
        server.Global(Switch(server)) == "1" && (!server.IsMariaDb || server.Global("tx_read_only") == "1");

    public static void Lift(StateFolder state, Session server)
    {
        if (!File.Exists(state.Fence))
            return;
        var role = Role.Load(state);
        Channel.ToOtherVersion(server).ApplyReceived();
        Channel.ToOtherVersion(server).Remove();
        ReopenQueryLogs(server);
        role.Apply(server, Role.Switches[..^1]);
        // Those sessions would stay read-only. This would also kill events, so the scheduler comes afterwards.
        if (server.IsMariaDb)
            EndSessions(server);
        role.Apply(server, Role.Switches[^1..]);
        if (role.IsReplica)
            Channel.ToPrimary(server).Start();
        File.Delete(state.Fence);
        Files.Sync(state[""]);
    }

    // logrotate tells only the active version, so this server may still have a renamed or deleted file open.
    private static void ReopenQueryLogs(Session server)
    {
        try
        {
            server.Execute("FLUSH LOCAL SLOW LOGS, GENERAL LOGS");
        }
        catch (HookException error) when (error.InnerException is MySqlException { SqlState: not null })
        {
            // The server reports a file that it cannot open, and serves without it.
        }
    }

    private static string Switch(Session server) => server.IsMariaDb ? "read_only" : "super_read_only";

    private static void EndSessions(Session server)
    {
        const string Clients = $"""
            SELECT id FROM information_schema.processlist
            WHERE user NOT IN ('{Server.Account}', 'system user', 'unauthenticated user')
                AND command NOT IN ('Daemon', 'Killed', 'Binlog Dump', 'Binlog Dump GTID')
            """;
        // A hard kill can leave a MyISAM table half repaired.
        foreach (string id in server.Column(Clients))
            server.TryExecute(MySqlErrorCode.NoSuchThread, $"KILL {(server.IsMariaDb ? "SOFT " : "")}{id}");
    }
}

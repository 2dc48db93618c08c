using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>Stops the writes that bypass the node's network fence: those on the socket and loopback, and of events.</summary>
internal static class Fence
{
    /// <summary>A role that is given replaces the one that the server will get back.</summary>
    public static void Raise(StateFolder state, Session server, Role? role = null)
    {
        if (!File.Exists(state.Fence) && server.LogStatus is not [])
            LogNumbers.KeepUpTo(state, LogNumbers.Current(server));
        if (role is not null || !File.Exists(state.Fence))
            StateFolder.Save(state.Fence, (role ?? Role.Of(server)).Values);
        if (server.Global("event_scheduler") == "ON")
            server.Execute("SET GLOBAL event_scheduler = OFF");
        if (server.Dialect.SessionFence is string inherited)
            server.Execute($"SET GLOBAL {inherited} = ON");
        // A session with a table lock would block the change, which also waits for commits in progress.
        EndSessions(server);
        server.Execute($"SET GLOBAL {server.Dialect.WriteFence} = ON");
        EndSessions(server);
    }

    public static bool IsRaised(Session server) =>
        new[] { server.Dialect.WriteFence, server.Dialect.SessionFence }.OfType<string>().All(name => server.Global(name) == "1");

    public static void Lift(StateFolder state, Session server)
    {
        if (!File.Exists(state.Fence))
            return;
        var role = Role.Load(state);
        Channel.ToOtherVersion(server).ApplyReceived();
        Channel.ToOtherVersion(server).Remove();
        role.RestoreApplierMode(server, state);
        ReopenFiles(server);
        role.Apply(server, Role.Switches[..^1]);
        // Those sessions would stay read-only. This would also kill events, so the scheduler comes afterwards.
        if (server.Dialect.SessionFence is not null)
            EndSessions(server);
        role.Apply(server, Role.Switches[^1..]);
        if (role.IsReplica)
            Channel.ToPrimary(server).Start();
        File.Delete(state.Fence);
        Files.Sync(state[""]);
    }

    // logrotate and certificate renewals tell only the active version. The server logs an error, and serves as before.
    private static void ReopenFiles(Session server)
    {
        server.ErrorOf("FLUSH LOCAL SLOW LOGS, GENERAL LOGS");
        // Without a file, MariaDB would generate another key.
        if (server.Global("ssl_cert") != "")
            server.ErrorOf(server.Dialect.ReloadTls);
    }

    private static void EndSessions(Session server)
    {
        const string Clients = $"""
            SELECT id FROM information_schema.processlist
            WHERE user NOT IN ('{Server.Account}', 'system user', 'unauthenticated user')
                AND command NOT IN ('Daemon', 'Killed', 'Binlog Dump', 'Binlog Dump GTID')
            """;
        foreach (string id in server.Column(Clients))
            server.Kill(id);
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Replicates between a server of the host and one of a guest. They run the same program and configuration, so the
/// replica's files are as durable as the primary's.</summary>
/// <param name="previous">The server that has the clients.</param>
/// <param name="next">An empty server.</param>
internal sealed class ReplicaLink(HostClient previous, HostClient next)
{
    private const int PauseTimeoutMilliseconds = 10_000;
    private const string Advice = "See the servers' logs. With REDIS_COPY=logical, the server restarts instead.";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Lets the primary of a failed handover take writes again, also if a slow command is blocking it.</summary>
    /// <returns>The session; null if nothing listens.</returns>
    public static HostClient? Resume(HostClient server)
    {
        HostClient? session = server.TryOpenSession(timeoutMilliseconds: 0);
        session?.Call("CLIENT", "UNPAUSE");
        CloseRelay(session);
        return session;
    }

    /// <summary>Lets a server that has been replaced stop without saving.</summary>
    public static void Retire(HostClient server) =>
        server.TryOpenSession(PauseTimeoutMilliseconds)?.Call("CONFIG", "SET", "shutdown-on-sigterm", "nosave");

    /// <summary>The first database in which the numbers of keys differ, or null.</summary>
    public static int? FindDifference(Info previous, Info next)
    {
        static IEnumerable<(int Number, string Keys, string Expiring)> Count(Info info) =>
            info.Databases.Select(database => (database.Number, database.Parts["keys"], database.Parts["expires"]));

        return Count(previous).Except(Count(next)).Concat(Count(next).Except(Count(previous))).Min(each => (int?)each.Number);
    }

    /// <summary>Returns when the next server has all data, also in its files. All settings are then as before.</summary>
    public void Start()
    {
        HostClient? started = null;
        Waiting.Until(() => (started = next.TryOpenSession(0)) is not null, StartTimeout, "The replica does not listen");
        (HostClient primary, HostClient replica) = (Open(previous, 0), started!);
        Waiting.Until(() => !replica.ReadInfo().IsLoading, StartTimeout, "The replica has not started");
        if (replica.ReadInfo().Databases.Any())
            throw new HookException($"The server at port {next.Port} has keys, so it is not the new replica.");
        List<Action> restore = [];
        try
        {
            Override(primary, "repl-diskless-sync", "yes");
            Override(primary, "repl-diskless-sync-delay", "0");
            // Only a server with save points needs the snapshot as a file.
            Override(replica, "repl-diskless-load", replica.Call("CONFIG", "GET", "save")[^1] == "" ? "on-empty-db" : "disabled");
            // The relay carries one connection.
            Override(replica, "repl-rdb-channel", "no");
            Override(replica, "dual-channel-replication-enabled", "no");
            Override(replica, "masteruser", previous.Password is [_, ..] ? previous.User : "");
            Override(replica, "masterauth", previous.Password ?? "");
            Connect(replica);
            AwaitSnapshot(primary, replica);
        }
        finally
        {
            HostPhases.RunAll(restore);
        }
        AwaitOffset(primary.ReadInfo(), replica, TimeSpan.FromMinutes(10));

        void Override(HostClient server, string name, string value)
        {
            if (server.Call("CONFIG", "GET", name) is not [_, string original] || original == value)
                return;
            restore.Add(() => server.Call("CONFIG", "SET", name, original));
            server.Call("CONFIG", "SET", name, value);
        }
    }

    /// <summary>Ends the previous server's writes and connections, and makes the next one a primary.</summary>
    /// <param name="fingerprint">That of the settings and users from which the next server's files were made.</param>
    /// <param name="hasOwnPrograms">Whether the previous server does not run the host's program.</param>
    /// <returns>The sessions with both.</returns>
    public (HostClient Previous, HostClient Next) Promote(string? fingerprint, bool hasOwnPrograms)
    {
        (HostClient primary, HostClient replica) = (
            Open(previous, PauseTimeoutMilliseconds),
            Open(next, PauseTimeoutMilliseconds)
        );
        // This also suspends expiry and eviction. A revert ends it.
        primary.Call("CLIENT", "PAUSE", $"{(long)TimeSpan.FromDays(30).TotalMilliseconds}", "WRITE");
        ServerFacts server = primary.RequireServer(hasOwnPrograms);
        if (server.Fingerprint != fingerprint || server.Info.Number("connected_slaves") > 1)
            throw new HookException("The server's settings, users or replicas have just changed. Run the command again.");
        Info copy = AwaitOffset(server.Info, replica, TimeSpan.FromSeconds(4));
        if (FindDifference(server.Info, copy) is int database)
            throw new HookException($"The replica has another number of keys in database {database}. {Advice}");
        RequireFiles(copy);
        replica.Call("REPLICAOF", "NO", "ONE");
        CloseRelay(primary);
        return (primary, replica);
    }

    // The relay does not pass a close on, and a primary's shutdown waits for its replicas.
    private static void CloseRelay(HostClient? primary) => primary?.Call("CLIENT", "KILL", "TYPE", "replica");

    private static HostClient Open(HostClient server, int timeoutMilliseconds) =>
        server.TryOpenSession(timeoutMilliseconds) ?? throw new HookException($"The server at port {server.Port} has exited.");

    private static HookException Interrupted() => new($"Replication was interrupted. {Advice}");

    private static void RequireFiles(Info replica)
    {
        string[] results = ["aof_last_write_status", "aof_last_bgrewrite_status", "rdb_last_bgsave_status"];
        if (results.Any(name => replica[name] != "ok"))
            throw new HookException("The replica cannot write its files. Check the free disk space.");
    }

    private static void AwaitSnapshot(HostClient primary, HostClient replica)
    {
        for (var silence = Stopwatch.StartNew(); ; Thread.Sleep(20))
        {
            Info info = replica.ReadInfo();
            RequireFiles(info);
            // Until its rewrite has finished, the append-only file is empty.
            if (info.IsLinked && !info.Has("aof_rewrite_in_progress") && !info.Has("aof_rewrite_scheduled"))
                return;
            // The primary may close an idle session.
            if (primary.ReadInfo().Has("connected_slaves") || info.IsLoading)
                silence.Restart();
            if (silence.Elapsed > TimeSpan.FromSeconds(5))
                throw Interrupted();
        }
    }

    private static Info AwaitOffset(Info primary, HostClient replica, TimeSpan timeout)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < timeout; Thread.Sleep(1))
        {
            Info info = replica.ReadInfo();
            if (!info.IsLinked || info["master_replid"] != primary["master_replid"])
                throw Interrupted();
            if (info.Number("slave_repl_offset") >= primary.Number("master_repl_offset"))
                return info;
        }
        throw new HookException($"The replica has not caught up in {timeout.TotalSeconds:0} s. {Advice}");
    }

    private static Socket SocketOf(HostClient server) =>
        server.CreateSocket?.Invoke() ?? new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    // Neither network has a route to the other's server, and the pause closes the connections of clients.
    private void Connect(HostClient replica)
    {
        using Socket listener = SocketOf(next),
            upstream = SocketOf(previous);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(1);
        replica.Call("REPLICAOF", Binding.Loopback, $"{((IPEndPoint)listener.LocalEndPoint!).Port}");
        if (!listener.Poll(StartTimeout, SelectMode.SelectRead))
            throw Interrupted();
        using Socket downstream = listener.Accept();
        upstream.Connect(previous.Address, previous.Port);
        upstream.NoDelay = downstream.NoDelay = true;
        SocketRelay.Start(upstream, downstream);
    }
}

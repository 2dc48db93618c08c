namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A row of SHOW PROCESSLIST, which unlike information_schema needs no temporary table.</summary>
internal sealed record ServerThread(string Id, string User, string Host, string Command, string State)
{
    public bool IsOwn => User == Server.Account;

    /// <summary>Whether the other version has connected, to replicate or to copy.</summary>
    public bool IsOfOtherVersion => IsOwn && Host.Split(':')[0] is not (Server.Loopback or "localhost");

    public bool SendsLog => IsOwn && Command.StartsWith("Binlog Dump", StringComparison.Ordinal);

    public bool IsWriting => State is "Writing to net" or "Sending to client";

    public bool AwaitsFlush => !IsOwn && State == "Waiting for table flush";

    public bool IsWaitingClient => !IsOwn && State.Split(' ') is ["Waiting", "for", .., "lock" or "flush"];

    public static List<ServerThread> Of(Session server) =>
        [.. server.Rows("SHOW PROCESSLIST").Select(row => new ServerThread(row[0], row[1], row[2], row[4], row[6]))];

    /// <summary>Those that keep binary logs from being purged, or clients waiting, if the other version is frozen.</summary>
    public static List<ServerThread> HeldByOtherVersion(List<ServerThread> threads) =>
        [
            .. from thread in threads
            where thread.IsOfOtherVersion
            where thread.SendsLog ? thread.IsWriting : threads.Exists(other => other.IsWaitingClient)
            select thread,
        ];

    /// <summary>
    /// Ends copies, and a replication that does not keep up. They would delay a shutdown if the other version is frozen.
    /// A follower that is in sync stays connected, and gets the last writes.
    /// </summary>
    public static void DisconnectReaders(Session server)
    {
        foreach (ServerThread thread in Of(server).Where(one => one.IsOfOtherVersion && (one.IsWriting || !one.SendsLog)))
            server.Kill(thread.Id);
    }
}

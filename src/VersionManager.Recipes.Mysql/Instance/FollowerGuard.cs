using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>
/// Makes the older version give way to the active one. It runs in the active version's supervising process, so it needs no hook,
/// no daemon, and nothing of the older release's recipe.
/// </summary>
internal sealed class FollowerGuard(Options options, StandingSession session)
{
    // What the supervising process needs to know of a hook, to reach the older version.
    private static readonly string[] Variables =
    [
        "VM_PHASE",
        "VM_MIGRATE_FROM",
        "VM_MIGRATE_TO",
        "VM_PREDECESSOR_ADDRESS",
        "VM_PREDECESSOR_STATE",
    ];

    private List<TableLock> _blocking = [];

    /// <summary>Why the guard has disconnected a copy since <see cref="Arm"/>, as a clause that follows "because".</summary>
    public static string? Interruption => Files.ReadOrEmpty(InterruptionFile) is [_, ..] reason ? reason : null;

    private static string InterruptionFile => Options.Temporary("vmproxy-gave-way");

    /// <summary>A hook calls this before it lets the older version replicate or copy.</summary>
    public static void Arm(ServerPair servers)
    {
        string file = servers.SourceState.Follower;
        Dictionary<string, string> variables = Variables.ToDictionary(name => name, servers.Hook.Require);
        if (!File.Exists(file) || variables.Except(StateFolder.Load(file)).Any())
            StateFolder.Save(file, variables);
        TableLock.Record(servers.Source);
        File.Delete(InterruptionFile);
        FollowerDisk.ForgetEnd();
    }

    public static void Disarm(Hook hook) => File.Delete(new Options(hook).State.Follower);

    /// <summary>Each job has a thread, because a frozen follower makes some of them wait.</summary>
    public void Start()
    {
        // A follower that catches up can write hundreds of megabytes in a second.
        Repeat(TimeSpan.FromMilliseconds(200), () => WithFollower(ProtectDisk));
        Repeat(TimeSpan.FromMilliseconds(400), () => WithFollower(_ => session.Use(ReleaseLocks)));
        Repeat(TimeSpan.FromSeconds(1), () => WithFollower(DisconnectIfFrozen));
        // A session that was killed must be replaced while the account exists.
        Repeat(TimeSpan.FromSeconds(10), () => session.Use(server => server.Execute("DO 0")));
    }

    private static void Repeat(TimeSpan interval, Action job) =>
        Task.Factory.StartNew(
            () =>
            {
                while (true)
                {
                    Thread.Sleep(interval);
                    try
                    {
                        job();
                    }
                    catch (Exception error)
                    {
                        // One of the servers may be restarting. Even after a defect, the next round must run.
                        if (!Hook.IsExpected(error))
                            Console.Error.WriteLine(error);
                    }
                }
            },
            default,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private static void ProtectDisk(ServerPair servers)
    {
        var disk = new FollowerDisk(servers);
        if (!disk.Space.IsExhausted)
            return;
        disk.EndReplication();
        // A full disk can last for days, and each round logs in.
        Thread.Sleep(TimeSpan.FromSeconds(1));
    }

    private void WithFollower(Action<ServerPair> action)
    {
        StateFolder state = options.State;
        if (!File.Exists(state.Follower) || File.Exists(state.Fence))
            return;
        Hook hook = StateFolder.Load(state.Follower).Aggregate(options.Hook, (all, pair) => all.With(pair.Key, pair.Value));
        using var servers = new ServerPair(hook);
        action(servers);
    }

    // Most reads end by themselves, so a lock must be in the way in two rounds.
    private void ReleaseLocks(Session server)
    {
        List<ServerThread> threads = ServerThread.Of(server);
        List<TableLock> earlier = _blocking;
        _blocking = threads.Exists(thread => thread.IsWaitingClient) ? TableLock.Blocking(TableLock.Of(server), threads) : [];
        foreach (TableLock held in _blocking.Intersect(earlier).DistinctBy(held => held.Thread))
        {
            ServerThread holder = threads.Single(thread => thread.Id == held.Thread);
            // The server does not show which tables a flush waits for.
            string wanted = threads.Exists(thread => thread.AwaitsFlush) ? "a flush of its tables" : $"the table {held.Table}";
            // A comparison tries the table again. A copy cannot, and may be stuck in sending its rows.
            if (holder.IsOfOtherVersion)
                Disconnect(server, holder, $"a client's statement was waiting for {wanted}");
            else
                server.Kill(holder.Id, "QUERY");
        }
    }

    private void DisconnectIfFrozen(ServerPair servers)
    {
        List<ServerThread> held = ServerThread.HeldByOtherVersion(session.Use(ServerThread.Of));
        if (held is [] || !servers.TargetServer.IsFrozen())
            return;
        string reason = $"version {servers.Cutover.To} did not respond";
        session.Use(server => held.ForEach(thread => Disconnect(server, thread, reason)));
    }

    private static void Disconnect(Session server, ServerThread thread, string reason)
    {
        if (!thread.SendsLog)
            Files.Replace(InterruptionFile, reason, isDurable: false);
        server.Kill(thread.Id);
    }
}

using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>Runs the comparisons for which the source keeps its clients, and repeats one whose results became void.</summary>
internal sealed class Verifier(ServerPair servers, Topology topology, ICopyMethod method)
{
    private const int Attempts = 3;
    private const string Loading = "loading";
    private const string Loaded = "loaded";
    private const string Comparing = "comparing";

    // A replica has no way to tell that its primary's hook has already ended.
    private static readonly TimeSpan PrimaryTimeout = TimeSpan.FromSeconds(3);

    private bool IsLogical => method is LogicalCopy;

    /// <summary>The pre-copy. If it leaves no results, the pause compares all keys, so they must fit into it.</summary>
    public void CopyAndCompare()
    {
        if (Keyspace.FindObstacle(servers) is not null)
        {
            if (!topology.IsReplica)
                method.Precopy();
            return;
        }
        var clock = Stopwatch.StartNew();
        using var members = new Shards(servers, Comparing, topology.Peers);
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (topology.IsReplica)
                AwaitPrimary();
            else if (!Copy(clock.Elapsed))
            {
                AssertPauseSuffices();
                return;
            }
            using var loaded = new Shards(servers, Loaded, topology.IsReplica ? [] : topology.Peers);
            using var comparison = new LiveComparison(servers, topology.IsReplica ? null : method, IsLogical);
            if (!comparison.TryCompareAll(members.AreOthersBusy))
                continue;
            comparison.Conclude();
            method.SavePosition();
            servers.Report(0.99, "compared the keys", 0);
            return;
        }
        AssertPauseSuffices();
        if (!topology.IsReplica)
            Copy(clock.Elapsed);
        method.SavePosition();
    }

    /// <summary>Compares what has changed since a shadow's pre-copy.</summary>
    public void CompareShadow()
    {
        string? obstacle = Keyspace.FindObstacle(servers);
        for (int attempt = 0; obstacle is null && attempt < Attempts; attempt++)
        {
            using var comparison = new LiveComparison(servers, method, IsLogical);
            if (attempt == 0 ? comparison.TryCompareChanges() : comparison.TryCompareAll(() => false))
            {
                comparison.Conclude();
                return;
            }
            method.CatchUp();
        }
        GuestEvidence.Report(
            servers.Options,
            Keyspace.NothingCompared(
                obstacle ?? "clients keep flushing or swapping databases, or the copy cannot follow them",
                "nothing"
            )
        );
    }

    /// <summary>Compares all keys of a copy that waits for its switch, and fails on any difference.</summary>
    public static void CompareWaiting(ServerPair servers)
    {
        var replication = new Replication(servers);
        if (!replication.Advance())
            throw new HookException(
                $"The copy in {servers.Target.Label} does not follow its source: it is a logical copy, or replication was "
                    + "interrupted. The switch brings it up to date and compares it."
            );
        if (Keyspace.FindObstacle(servers) is string obstacle)
            throw new HookException($"No key can be compared, because {obstacle}.");
        using var comparison = new LiveComparison(servers, replication, isPostponed: false);
        if (!comparison.TryCompareAll(() => false))
            throw new HookException("A flush, SWAPDB, restart or burst of writes has interrupted the comparison. Try again.");
        comparison.Conclude(new InactiveChanges(servers.Target, servers.Options.Cutover.To).FindInCopy(servers));
    }

    private void AssertPauseSuffices()
    {
        if (topology.IsReplica || servers.IsShadow)
            return;
        using var keyspace = new Keyspace(servers);
        keyspace.Refresh();
        _ = keyspace.MustScanInPause();
    }

    // Returns false if the copy cannot follow the source, so that the pause copies everything again.
    private bool Copy(TimeSpan spent)
    {
        long rate = Keyspace.BytesPerSecond(servers.Hook);
        if (method is LogicalCopy logical)
            logical.Reserve = 2 * spent + TimeSpan.FromSeconds(rate == 0 ? 0 : servers.Source.Info.Number("used_memory") / rate);
        using (new Shards(servers, Loading, topology.Peers))
            method.Precopy();
        return method.Advance();
    }

    private void AwaitPrimary()
    {
        servers.Hook.Progress(0.1, "waiting for the primary's copy");
        for (var idle = Stopwatch.StartNew(); idle.Elapsed < PrimaryTimeout && !Shows(Loaded); Thread.Sleep(50))
        {
            if (Shows(Loading))
                idle.Restart();
        }

        bool Shows(string activity) => Shards.Shows(servers.Options, topology.Primary, activity);
    }
}

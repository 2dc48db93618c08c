using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The follow hook. Each stale server replicates from the active one on its node, whatever their roles are.</summary>
internal sealed class Follow(ServerPair servers)
{
    private const long LongestRelayLog = 16 << 20;

    public void Run()
    {
        var disk = new FollowerDisk(servers);
        servers.Hook.FollowWarning = disk.Space.Warning(servers.Hook.Require("VM_APPLICATION"), servers.Cutover.To);
        if (disk.Check(catchesUp: true) is [var shortage])
        {
            TryOnFollower(disk.EndReplication);
            servers.Hook.Readiness(false, $"{shortage}", isStalled: true, needsRebuild: true);
            return;
        }
        using var watch = new FreezeWatch(servers);
        servers.RepairAccounts();
        FollowerGuard.Arm(servers);
        Replicate();
    }

    private void Replicate()
    {
        if (File.Exists(servers.TargetState.RestartDue))
            Precopy.Restart(servers);
        if (servers.FindGap() is string gap)
        {
            ReportEnd(gap);
            return;
        }
        // Variables such as log_bin_trust_function_creators decide what a replica can apply.
        new Settings(servers).Carry();
        var memory = new MemoryTables(servers);
        Channel channel = memory.FollowSource();
        // A rollback with -AcceptDataLoss has no final copy.
        Unreplicated.CopyEvents(servers.Source, servers.Target);
        // An earlier run may have been killed in that step.
        servers.Target.Execute($"SET GLOBAL {servers.Dialect.SessionFence ?? servers.Dialect.WriteFence} = ON");
        try
        {
            channel.AssertRunning();
            if (new UnloggedWrites(servers).Find() is string unlogged)
                ReportEnd(unlogged);
            else if (memory.TryFill())
                Report(channel, isWaiting: false);
            else
            {
                channel.AssertRunning();
                // Without evidence, the daemon would conclude that replication has ended.
                servers.Hook.Report(new Evidence("nothing yet", 0, 0, 0, 0));
                servers.Hook.Readiness(false, "catching up, before the MEMORY tables are filled");
            }
        }
        // Each run restarts a failed channel, which may take a while to fail again.
        catch (HookException) when (channel.Problem is string problem)
        {
            ReportStall(channel, problem);
        }
    }

    /// <summary>Watches the copy of a cutover that waits. A lost connection may recover, so that only fails the hook.</summary>
    public void Watch() => Report(Channel.OfCopy(servers), isWaiting: true);

    /// <summary>A stale server that is down starts without replication, and the source keeps nothing for it.</summary>
    public void Stop()
    {
        Session? target = null;
        TryOnFollower(() => target = servers.Target);
        if (target is not null)
            Channel.ToOtherVersion(target).Remove();
        FollowerGuard.Disarm(servers.Hook);
    }

    private void TryOnFollower(Action action)
    {
        try
        {
            action();
        }
        catch (HookException error)
        {
            servers.Hook.Print(error.Message);
        }
    }

    private void ReportEnd(string reason)
    {
        // A rebuild was killed before its comparison had ended.
        if (servers.Hook["VM_PHASE"] == "follow")
            Precopy.SettleCopy(servers, isEqual: false);
        servers.Hook.Readiness(false, reason, isStalled: true, needsRebuild: true);
    }

    private void ReportStall(Channel channel, string problem)
    {
        if (channel.HasEnded)
            ReportEnd(problem);
        else
            servers.Hook.Readiness(false, problem, isStalled: true);
    }

    private void Report(Channel channel, bool isWaiting)
    {
        Hook hook = servers.Hook;
        bool isInSync = servers.Target.Reaches(servers.Source.Executed);
        string? problem = channel.ApplierError is [_, ..] error ? error : null;
        if (problem is null && !isInSync && !isWaiting && channel.Blocker is [_, ..] blocker)
            problem = $"Replication waits for a session of version {servers.Cutover.To} that has locked {blocker}.";
        if (problem is not null)
        {
            ReportStall(channel, problem);
            return;
        }
        channel.AssertRunning();
        // Pruning stops the applier, and a lagging one may be in a long transaction.
        if (isInSync)
            channel.PrunePositions();
        // The server deletes only whole files, which otherwise grow to a gigabyte.
        if (isInSync && long.Parse(channel.Status()["Relay_Log_Space"], CultureInfo.InvariantCulture) > LongestRelayLog)
            channel.Rotate();
        using var verifier = new Verifier(servers, channel);
        int rate = Options.VerifyRate.Number(hook);
        if (hook.ComparesEverything)
            verifier.Complete(isFromScratch: true, hook[Options.VerifyRate.Name] is null ? 0 : rate);
        else
            verifier.Continue(rate);
        hook.Report(verifier.Evidence);
        string state = isInSync ? "replicating" : "replicating, more than a second behind";
        string[] tooLarge =
        [
            .. from table in verifier.Ledger.Tables.Values
            where !table.IsVerified && !table.FitsBackground()
            select $"{table.Table}",
        ];
        if (tooLarge.Length > 0)
            state += $", needs {FrontEnd.Current.Compare} for {Names.List(tooLarge)}";
        if (verifier.Problem is string difference)
            ReportEnd(difference);
        // For a copy that waits, false would abort the cutover.
        else if (isWaiting)
            hook.Readiness(true, Join(state, verifier.Ledger.DescribeRest(DateTimeOffset.UtcNow)), isInSync ? 0 : null);
        else
        {
            if (verifier.Ledger.IsVerified())
                Precopy.SettleCopy(servers, isEqual: true);
            ReportRollback(channel, state, isInSync);
        }
    }

    private void ReportRollback(Channel channel, string state, bool wasInSync)
    {
        SwitchFacts facts = new Check(servers).Inspect(CopyHistory.None);
        if (new UnloggedWrites(servers).HaveOccurred())
            state += ", without what clients have written with sql_log_bin off";
        long? lag = 0;
        if (!wasInSync || (facts.Delay is not null && !servers.Target.Reaches(servers.Source.Executed)))
            lag = channel.Applied is [_, _] place && servers.Source.LoggedAfter(place) is > 0 and long bytes ? bytes : null;
        servers.Hook.Readiness(facts.Obstacle is null, Join(state, facts.Obstacle), lag);
    }

    private static string Join(string state, string? rest) => rest is null ? state : $"{state}, {rest}";
}

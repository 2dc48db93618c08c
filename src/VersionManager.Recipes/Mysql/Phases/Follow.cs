using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The follow hook. Each stale server replicates from the active one on its node, whatever their roles are.</summary>
internal sealed class Follow(ServerPair servers)
{
    public void Run()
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
            servers.Hook.Readiness(false, problem, isStalled: true, needsRebuild: channel.HasEnded);
        }
    }

    /// <summary>Watches the copy of a cutover that waits. A lost connection may recover, so that only fails the hook.</summary>
    public void Watch() => Report(Channel.OfCopy(servers), isWaiting: true);

    /// <summary>A stale server that is down starts without replication, and the source keeps nothing for it.</summary>
    public void Stop()
    {
        Session target;
        try
        {
            target = servers.Target;
        }
        catch (HookException error)
        {
            servers.Hook.Print(error.Message);
            return;
        }
        Channel.ToOtherVersion(target).Remove();
    }

    private void ReportEnd(string reason) => servers.Hook.Readiness(false, reason, isStalled: true, needsRebuild: true);

    private void Report(Channel channel, bool isWaiting)
    {
        Hook hook = servers.Hook;
        bool isInSync = servers.Target.Reaches(servers.Source.Executed);
        string? problem = channel.ApplierError is [_, ..] error ? error : null;
        if (problem is null && !isInSync && !isWaiting && channel.Blocker is [_, ..] blocker)
            problem = $"Replication waits for a session of version {servers.Cutover.To} that has locked {blocker}.";
        if (problem is not null)
        {
            hook.Readiness(false, problem, isStalled: true, needsRebuild: channel.HasEnded);
            return;
        }
        channel.AssertRunning();
        // Pruning stops the applier, and a lagging one may be in a long transaction.
        if (isInSync)
            channel.PrunePositions();
        using var verifier = new Verifier(servers, channel);
        int rate = Options.VerifyRate.Number(hook);
        if (hook.ComparesEverything)
            verifier.Complete(isFromScratch: true, hook[Options.VerifyRate.Name] is null ? 0 : rate);
        else
            verifier.Continue(rate);
        Evidence evidence = verifier.Evidence;
        hook.Report(evidence);
        string state = isInSync ? "replicating" : "replicating, more than a second behind";
        string[] tooLarge =
        [
            .. from table in verifier.Ledger.Tables.Values
            where !table.IsVerified && !table.FitsBackground()
            select $"{table.Table}",
        ];
        if (tooLarge.Length > 0)
            state += $", needs Compare-AppVersion -Data for {Names.List(tooLarge)}";
        if (verifier.Problem is string difference)
            ReportEnd(difference);
        else if (verifier.Ledger.IsCatalogOverdue(DateTimeOffset.UtcNow))
            hook.Readiness(isWaiting, $"{state}, but schema changes keep the catalogs from being compared", isInSync ? 0 : null);
        else if (verifier.Ledger.IsVerified())
            hook.Readiness(true, state, isInSync ? 0 : null);
        // For a copy that waits, false would abort the cutover.
        else
            hook.Readiness(isWaiting, $"{state}, {Math.Floor(evidence.Coverage * 100)}% compared", isInSync ? 0 : null);
    }
}

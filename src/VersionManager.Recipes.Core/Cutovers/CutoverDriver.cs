using System.Security.Cryptography;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Cutovers;

/// <summary>
/// Runs the phases of a cutover for any recipe. No data is copied without a plan, and a plan comes only from the recipe's full
/// check. That holds for upgrades, rollbacks, rehearsals and rebuilds, and for a method that replaces a failed one.
/// </summary>
/// <param name="open">Gives the steps for each server of the guest. Those that are disposable are disposed.</param>
/// <param name="folder">Where the plans are kept.</param>
public sealed class CutoverDriver(Func<Hook, IReadOnlyList<ICutoverSteps>> open, string folder = "/dev/shm/vmrecipe-plans")
{
    public static bool Handles(string command) =>
        command is "check" or "copy" or "pause" or "verify" or "resume" or "cleanup" or "follow";

    public void Run(Hook hook, string command)
    {
        if (command == "check")
        {
            WithServers(hook, servers => Check(hook, servers));
            return;
        }
        Action<ServerCopy> phase = (command, hook["VM_PHASE"]) switch
        {
            ("copy", "precopy") => Precopy,
            ("copy", "final") => server => server.Steps.FinalCopy(PlanOf(server)),
            ("pause", _) => server => server.Steps.Pause(),
            ("verify", _) => server => server.Steps.Verify(),
            ("resume", _) => server => server.Steps.Resume(),
            ("cleanup", _) => CleanUp,
            ("follow", "waiting") => server => server.Steps.WatchCopy(),
            ("follow", "unfollow") => server => server.Steps.Unfollow(),
            ("follow", _) => server => server.Steps.Follow(),
            _ => throw new HookException("A recipe copies data only with the cutover strategy."),
        };
        if (command == "follow" && new Cutover(hook).IsRebuild)
            Rebuild(hook);
        WithServers(hook, servers => Concurrently.ForEach(servers, servers.Length, phase));
    }

    private static void Check(Hook hook, ServerCopy[] servers)
    {
        List<Finding> facts = [];
        foreach (ServerCopy server in servers)
        {
            CutoverPlan? plan = new Cutover(hook).IsChecked ? server.Plans.LoadLastChecked() : null;
            server.Plans.ForgetChecked();
            plan ??= Decide(server, server.Plans.Load()?.History ?? CopyHistory.None, facts);
            server.Plans.SaveChecked(plan);
        }
        foreach (string line in PlanText.Lines(facts))
            hook.Print(line);
    }

    private static CutoverPlan Decide(ServerCopy server, CopyHistory history, List<Finding>? facts = null)
    {
        server.Hook.Activity = null;
        Decision decision = server.Steps.Decide(history);
        server.Hook.Report(decision.Findings.Where(finding => finding.Severity != Severity.Note));
        if (history.SetbackOf(decision.Method) is { } setback)
            throw new HookException(setback.Reason);
        facts?.AddRange(decision.Findings.Where(finding => finding.Severity == Severity.Note));
        return new(decision.Method, history);
    }

    // The check may have run on the cutover leader only, or a dry run may have replaced its plan.
    private static CutoverPlan PlanOf(ServerCopy server) => server.Plans.Load() ?? Decide(server, CopyHistory.None);

    private static void Precopy(ServerCopy server)
    {
        CutoverPlan plan = PlanOf(server);
        while (TryPrecopy(server, plan) is { } setback)
            plan = Decide(server, new([.. plan.History.Setbacks, setback]));
        server.Plans.SaveStarted(plan with { History = plan.History with { Copied = plan.Method } });
    }

    private static Setback? TryPrecopy(ServerCopy server, CutoverPlan plan)
    {
        server.Plans.SaveStarted(plan);
        try
        {
            server.Steps.Precopy(plan);
            return null;
        }
        // Replicas may already follow a finished copy, so no other may replace it.
        catch (SetbackException error) when (plan.History.Copied is null)
        {
            return new(plan.Method, error.Message, error.Differences);
        }
    }

    private static void CleanUp(ServerCopy server)
    {
        server.Steps.CleanUp();
        server.Plans.ForgetStarted();
    }

    // A rebuild is the copy of a rollback that pauses nobody. The daemon runs it outside of any cutover.
    private void Rebuild(Hook hook)
    {
        var history = new CopyHistory([new(CopyMethod.Followed, "The operator has asked for a new copy.", [])]);
        Hook copy = hook.With("VM_CUTOVER_ID", RandomNumberGenerator.GetHexString(16, lowercase: true))
            .With("VM_MAX_PAUSE_MS", "3600000");
        WithServers(copy, servers => Array.ForEach(servers, server => server.Steps.RebuildFollower(Decide(server, history))));
    }

    private void WithServers(Hook hook, Action<ServerCopy[]> action)
    {
        IReadOnlyList<ICutoverSteps> all = open(hook);
        try
        {
            action([.. all.Select((steps, index) => new ServerCopy(hook, steps, new(folder, new(hook), index)))]);
        }
        finally
        {
            foreach (IDisposable steps in all.OfType<IDisposable>())
                steps.Dispose();
        }
    }

    private sealed record ServerCopy(Hook Hook, ICutoverSteps Steps, PlanStore Plans);
}

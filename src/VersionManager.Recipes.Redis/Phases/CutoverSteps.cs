using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

internal sealed class CutoverSteps(Options options, bool isOnlyServer) : ICutoverSteps
{
    private const string NeverFollows = "Redis does not replicate to the older version. A rollback copies and compares all data.";

    public Decision Decide(CopyHistory history)
    {
        if (options.Cutover.IsRebuild)
            throw new HookException($"There is no follower to rebuild. {NeverFollows}");
        Decision decision = new Check(ServerPair.Connect(options)).Run(history);
        string prefix = isOnlyServer ? "" : $"Port {options.Port}: ";
        return decision with
        {
            Findings = [.. decision.Findings.Select(found => found with { Message = prefix + found.Message })],
        };
    }

    public void Precopy(CutoverPlan plan) => new Copy(options, plan).Precopy();

    public void FinalCopy(CutoverPlan plan) => new Copy(options, plan).Final();

    public void CleanUp() => new Cleanup(options).Run();

    // A waiting copy is ready in any state, because its switch catches up or copies again.
    public void WatchCopy()
    {
        if (options.Hook.ComparesEverything)
            Verifier.CompareWaiting(ServerPair.Connect(options));
        options.Hook.Readiness(true, $"The copy is checked only by its switch, or by {FrontEnd.Current.Compare}.");
    }

    public void Follow()
    {
        InactiveChanges.WatchStale(options, isOwn: false, options.Cutover.To);
        options.Hook.Readiness(false, NeverFollows);
    }

    public void Unfollow() => InactiveChanges.Forget(options, isOwn: false);
}

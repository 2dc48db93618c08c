using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

internal sealed class CutoverSteps(Options options) : ICutoverSteps
{
    public Decision Decide(CopyHistory history) => new Check(ServerPair.Connect(options)).Run();

    public void Precopy(CutoverPlan plan) => new Copy(options, plan).Precopy();

    public void FinalCopy(CutoverPlan plan) => new Copy(options, plan).Final();

    public void CleanUp() => new Cleanup(options).Run();

    // A waiting copy is ready in any state, because its switch catches up or copies again.
    public void WatchCopy()
    {
        if (options.Hook.ComparesEverything)
            Verifier.CompareWaiting(ServerPair.Connect(options));
        options.Hook.Readiness(true, "The copy is checked only by its switch, or by Compare-AppVersion -Data.");
    }

    public void Follow() =>
        options.Hook.Readiness(false, "Redis does not replicate to the older version. A rollback copies and compares all data.");

    // There is no replication to remove.
    public void Unfollow() { }
}

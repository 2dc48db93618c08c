namespace VersionManager.ServerCases.Postgresql;

public enum CopyMethod
{
    Logical,
    Physical,

    /// <summary>The rollback has only completed reverse replication.</summary>
    Followed,
}

/// <summary>The cutovers other than a plain switch, with the hooks that the daemon runs for them.</summary>
public static class Cutovers
{
    /// <summary>How the pre-copy has copied in the end, which need not be what the check had planned.</summary>
    public static CopyMethod Method(this Cutover cutover)
    {
        string progress = cutover["precopy"].Text;
        if (progress.Contains("Copying roles and settings", StringComparison.Ordinal))
            return CopyMethod.Logical;
        return progress.Contains("Running pg_upgrade", StringComparison.Ordinal) ? CopyMethod.Physical : CopyMethod.Followed;
    }

    /// <summary>Kills the active version and activates an older one, as Undo-AppUpgrade -AcceptDataLoss does.</summary>
    public static async Task AcceptDataLossAsync(this Application application, string older)
    {
        Cutover cutover = application.BeginCutover(older);
        await cutover.Source.KillAsync();
        application.ActiveVersion = older;
        await cutover.RunAsync("activate");
        await CleanUpAsync(cutover, "committed");
    }

    /// <summary>Completes the copy to a shadow, which keeps running. The source keeps its clients.</summary>
    public static async Task CompleteShadowAsync(this Application application, Cutover cutover)
    {
        await cutover.RunAsync("final", "verify");
        cutover.Variables["VM_SHADOW_READY"] = "1";
        await CleanUpAsync(cutover, "aborted");
        await application.SetRoleAsync(cutover.Target, isActive: true);
    }

    /// <summary>Kills a shadow whose copy has not completed, and cleans up in a new guest without its state.</summary>
    public static async Task DiscardShadowAsync(this Cutover cutover)
    {
        await cutover.Target.StartEmptyAsync();
        await cutover.Target.RunAsync(["find", cutover.Target.Release.State[0], "-mindepth", "1", "-delete"]);
        await CleanUpAsync(cutover, "aborted");
        await cutover.Target.KillAsync();
    }

    private static async Task CleanUpAsync(Cutover cutover, string outcome)
    {
        var variables = new Dictionary<string, string>(cutover.Variables) { ["VM_PHASE"] = "cleanup", ["VM_OUTCOME"] = outcome };
        (await cutover.Target.RunHookAsync("cleanup", variables)).Require("cleanup");
    }
}

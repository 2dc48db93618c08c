namespace VersionManager.ServerCases.Etcd;

/// <summary>Parts of a cutover that several tests need.</summary>
public static class Steps
{
    /// <summary>Runs all phases before the final copy.</summary>
    public static async Task<Cutover> PauseAsync(this Application application, string to)
    {
        Cutover cutover = application.BeginCutover(to);
        await cutover.RunAsync("check", "precopy", "pause", "deactivate");
        return cutover;
    }

    /// <summary>As Switch-AppVersion -SkipMigration.</summary>
    public static async Task SwitchWithoutCopyAsync(this Application application, string to)
    {
        Cutover cutover = application.BeginCutover(to);
        await cutover.RunAsync("pause", "deactivate");
        await cutover.CommitAsync();
    }

    /// <summary>Runs a hook of a cutover in some guests only.</summary>
    public static Task RunInAsync(this Cutover cutover, string hook, string phase, params Guest[] guests)
    {
        var variables = new Dictionary<string, string>(cutover.Variables) { ["VM_PHASE"] = phase };
        return Task.WhenAll(guests.Select(async guest => (await guest.RunHookAsync(hook, variables)).Require(phase)));
    }

    /// <summary>Runs the check, and returns its refusal.</summary>
    public static async Task<string> RefusalAsync(this Application application, string to) =>
        (await application.CheckAsync(to)).Failure();

    /// <summary>Why a hook has failed; empty after a success.</summary>
    public static string Failure(this Output output) => output.ExitCode == 0 ? "" : output.LastLine;
}

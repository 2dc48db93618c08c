using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Builds the JSON metadata of a preflight check while a new shell still reads its files and connects.</summary>
/// <remarks>Most of that is JIT compilation, for which the responses of all nodes would otherwise wait.</remarks>
internal static class JsonWarmUp
{
    public static Task RunAsync() =>
        Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Run()
    {
        ResponseJson.Prepare(
            typeof(NodeInfo),
            typeof(IReadOnlyList<AppVersionInfo>),
            typeof(TrafficList),
            typeof(IReadOnlyList<AppUsageInfo>),
            typeof(RolloutStatus),
            typeof(IReadOnlyList<AppHealthInfo>)
        );
        _ = ContractsJson.Default.ReleaseManifest;
        RolloutPlan.PrepareJson();
    }
}

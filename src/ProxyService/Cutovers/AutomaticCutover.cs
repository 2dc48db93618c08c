using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Starts the cutovers that releases do not leave to the operator. The first member by address coordinates.</summary>
internal sealed class AutomaticCutover(
    OwnAddress self,
    VersionTable versions,
    CutoverObstacles obstacles,
    CutoverPlanner planner,
    CutoverRunner runner,
    StatusBoard board,
    ILogger<AutomaticCutover> log
)
{
    /// <summary>The version that the node is to switch to by itself; null for none.</summary>
    public Version? TargetOf(string application)
    {
        VersionView view = versions.View;
        return
            view.Maximal(application) is { } newest
            && view.TrafficOf(application) is { NeedsOperator: false } record
            && record.Awaits(newest)
            && obstacles.FindObstacle(new ReleaseKey(application, newest), record) is null
            ? newest
            : null;
    }

    /// <summary>Starts the cutover if it is this node's to start, and otherwise records what it waits for.</summary>
    public async Task TryStartAsync(string application, Version target, CancellationToken cancellation)
    {
        string? blocker = null;
        try
        {
            Cutover cutover = (await planner.PlanAsync(application, new SwitchRequest(target), cancellation)).Cutover;
            if (cutover.Members[0] == self.Value && TargetOf(application) == target)
                await runner.StartAsync(application, cutover with { IsAutomatic = true }, cancellation);
        }
        catch (Exception error) when (RefusalException.Of(error) is { } refusal)
        {
            blocker =
                refusal.Code == ProblemCode.CutoverInProgress ? null : $"The cutover to {target} is waiting. {refusal.Message}";
            if (blocker is not null && blocker != board.Of(application).Blocker)
                TrafficLog.Problem(log, application, blocker);
        }
        board.Update(application, status => status with { Blocker = blocker });
    }
}

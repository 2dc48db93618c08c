using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Lets a command follow a cutover that the nodes or an interrupted command started.</summary>
internal static class RunningCutover
{
    /// <summary>The cutover that made a node reject a request, if it has the same effect.</summary>
    /// <exception cref="ProblemException">It does not: <paramref name="rejection"/>.</exception>
    public static async Task<CutoverInfo> JoinAsync(
        VmNode node,
        PlannedCutover wanted,
        ProblemException rejection,
        CancellationToken cancellation
    )
    {
        SwitchRequest request = wanted.Request;
        TrafficInfo? traffic = await node.Client.FindTrafficAsync(wanted.Application, cancellation).ConfigureAwait(false);
        return
            traffic?.Cutover is { State: not CutoverState.Aborted } cutover
            && cutover.To == request.Version
            && !(request.Exclude ?? []).Any(cutover.Members.Contains)
            && (request.Include ?? []).All(cutover.Members.Contains)
            ? cutover
            : throw rejection;
    }
}

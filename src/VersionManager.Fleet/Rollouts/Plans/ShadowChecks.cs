using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Finds what prevents a rollout's shadow, or deserves a warning.</summary>
internal sealed class ShadowChecks(ReleaseManifest release, FleetSnapshot fleet, RolloutOptions options)
{
    private readonly RolloutPlanner _planner = new(release, fleet, options);

    public IEnumerable<string> Problems() =>
        options.Shadow is { } shadow && _planner.Pending.Length > 0 ? [.. OfRelease(shadow), .. OfNodes(shadow)] : [];

    public IEnumerable<string> Warnings()
    {
        if (options.Shadow is not { } shadow || _planner.Pending.Length == 0)
            yield break;
        if (_planner.ShadowNodes.Length == 0)
        {
            yield return $"{shadow.Parameter} is skipped, because no older version runs.";
            yield break;
        }
        if (Where(node => node.Shadow?.Version == release.Version) is { } replaced)
            yield return $"The shadow of {release.Version} on {replaced} is replaced by one with a new copy of the state.";
        if (shadow.Request.ReadsOnly(release))
            yield return ShadowPreflight.ReadsOnlyWarning;
        else if (shadow.Comparison is null && new ShadowPreflight(release, shadow.Request).LeavesCopyUnverified)
            yield return "Nothing verifies the copy that -Rehearse makes. Give the release a verify hook.";
    }

    private IEnumerable<string> OfRelease(ShadowPlan shadow)
    {
        var preflight = new ShadowPreflight(release, shadow.Request);
        if (shadow.Comparison is null)
            return preflight.RehearsalProblems();
        return release.Gateway is { Program: null }
            ? preflight.Problems()
            : ["-Compare needs a release with the HTTP gateway. -Rehearse works with any protocol.", .. preflight.Problems()];
    }

    private IEnumerable<string> OfNodes(ShadowPlan shadow)
    {
        if (shadow.Comparison is not null && Where(node => !node.HasGateway) is { } direct)
            yield return $"The active version has no HTTP gateway on {direct}, so -Compare has no requests to mirror.";
        if (Where(node => node.Shadow is { State: not ShadowState.Failed } other && other.Version != release.Version) is { } busy)
            yield return $"Another version runs as a shadow on {busy}. Remove it with Remove-AppShadow.";
        if (Where(node => node.LiveVersions.Contains(release.Version)) is { } deployed)
            yield return $"{release.Version} is already deployed on {deployed}, so it cannot run as a shadow. "
                + $"Withdraw it with Stop-AppVersion, or leave out {shadow.Parameter}.";
    }

    private string? Where(Func<NodeSnapshot, bool> matches) =>
        _planner.ShadowNodes.Where(matches).ToArray() is [_, ..] nodes ? NodeNames.Of(nodes) : null;
}

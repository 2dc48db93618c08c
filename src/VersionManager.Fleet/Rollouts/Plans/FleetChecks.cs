using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Stopping;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Finds what in the state of a fleet prevents a rollout, or deserves a warning.</summary>
internal sealed class FleetChecks(ReleaseManifest release, FleetSnapshot fleet, RolloutOptions options)
{
    private static readonly Rule OldVersionTakesJobs = Rule.Warning(
        Harm.WrongResult,
        "{versions} will still run after the rollout, and may take jobs.",
        "Stop old versions with -Keep, and declare workers with New-AppRelease -Worker."
    );

    private readonly RolloutPlanner _planner = new(release, fleet, options);
    private readonly Version _version = release.Version;

    public IEnumerable<string> Problems() =>
        [
            .. Membership(),
            .. Versions(),
            .. Daemons(),
            .. _planner.Old.Problems(),
            .. _planner.Pending.Length > 0 ? Safety() : Service(),
            .. Judged(Severity.Refusal),
        ];

    public IEnumerable<string> Warnings()
    {
        foreach (NodeSnapshot node in fleet.Nodes.Except(fleet.Reachable))
            yield return $"{node.Error} It counts against the failure budget.";
        if (_planner.Old.Postponement is { } postponement)
            yield return postponement;
        if (_planner.Pending.Length == 0)
        {
            if (Where(node => node.Active != _version) is { } behind)
                yield return $"The rollout completed without {behind}. Get-AppUpgrade and Get-AppTraffic show why.";
            yield break;
        }
        foreach (string warning in _planner.Old.Warnings())
            yield return warning;
        foreach (string warning in Judged(Severity.Warning))
            yield return warning;
        if (fleet.OutsidePeers.Any())
            yield return $"The peers {NodeNames.Of(fleet.OutsidePeers)} are outside the rollout. {_version} cannot reach them "
                + "while it is open, and they follow without gates on completion.";
        if (Where(node => node.Active == _version) is { } ahead)
            yield return $"{_version} is already active on {ahead}. A rollback withdraws it there too.";

        if (_planner is { IsCutover: false, IsFirstDeployment: false } && release.Migration?.Start == MigrationStart.Manual)
            yield return "The release's migration is manual, so each node waits for Start-StateMigration.";
    }

    private string[] Judged(Severity severity) => _planner.Consent.Judge(Harms()).Texts(severity);

    private IEnumerable<Finding> Harms()
    {
        if (_planner.IsFirstDeployment)
            yield break;
        if (_planner.LacksReverseHook)
            yield return LeftWrites.RollbackLosesWrites.Of($"{release.Application} {_version}", "it has no reverse hook");
        if (!_planner.IsCutover && LeftWrites.Find(release) is [var loss])
            yield return loss;
        if (release.HasNoClients() && _planner.Old.Working is [_, ..] working)
            yield return OldVersionTakesJobs.Of(string.Join<Version>(", ", working));
    }

    // Without the page gate, a release that fails every request would pass on an idle site.
    private IEnumerable<string> Daemons()
    {
        bool passesWithoutClients = options.Gates.MinimumSample == 0 || options.Times.AcceptsQuietSite;
        bool needsPageGate = release.Gateway is { Program: null } && passesWithoutClients && !_planner.IsFirstDeployment;
        return needsPageGate ? fleet.Reachable.Select(node => node.Outdated).OfType<string>() : [];
    }

    private IEnumerable<string> Membership()
    {
        NodeSnapshot[] down = [.. fleet.Nodes.Except(fleet.Reachable)];
        int budget = _planner.SwitchesTogether ? 0 : _planner.Budget;
        if (
            down.Length > budget
            || !fleet.Reachable.Any()
            || (_planner.Pending is [_, ..] && _planner.Pending.All(down.Contains))
        )
        {
            foreach (NodeSnapshot node in down)
                yield return node.Error!;
            yield return $"Too many nodes are unreachable: {down.Length} of {fleet.Nodes.Count}. The failure budget is {budget}.";
        }
        foreach (var twins in fleet.Addressed.GroupBy(node => node.Address).Where(same => same.Count() > 1))
            yield return $"{NodeNames.Of(twins)} have the same address, {twins.Key}. Give each node once.";
        string[] outside = [.. fleet.OutsidePeers, .. fleet.Nodes.Except(fleet.Addressed).Select(node => node.Name)];
        if (outside.Length > 0 && (_planner.SwitchesTogether || _planner.Old is { Retired.Length: > 0 } or { Pruning: not null }))
            yield return (
                _planner.SwitchesTogether ? "A clustered cutover"
                : options.Retire ? "-Retire"
                : "-Keep"
            ) + $" affects every node of the application, but these are outside the rollout: {NodeNames.Of(outside)}.";
    }

    private IEnumerable<string> Versions()
    {
        if (fleet.Latest is { IsOpen: true } open)
            yield return $"The rollout of {open.Version} by {open.Operator} is still open ({open.State}). "
                + $"Finish it with {(open.State == RolloutState.Paused ? "Approve" : "Resume")}-AppRollout, "
                + "or roll it back with Stop-AppRollout. With a deployment file, -ReplaceRollout does that.";
        if (Where(node => node.Find(_version)?.State == AppVersionState.Obsolete) is { } retired)
            yield return $"{_version} is obsolete on {retired}. Give the release a higher version.";
        if (Where(node => node.Active > _version || node.LiveVersions.Any(other => other > _version)) is { } newer)
            yield return $"A version newer than {_version} runs on {newer}. Use a higher version{WayBack()}.";
        if (Where(HasConflict) is { } conflicts)
            yield return $"A different release of {_version} has run on {conflicts}. Give this one a higher version.";
    }

    private string WayBack() =>
        Where(node => node.Find(_version)?.State == AppVersionState.Obsolete) is not null ? ""
        : Where(node => node.Find(_version) is not ({ State: AppVersionState.Running } or { IsRestartable: true })) is null
            ? ", or Undo-AppUpgrade to go back"
        : $", or start {_version} beside it with Publish-AppVersion and then go back with Undo-AppUpgrade";

    // With nothing left to do, the command would report success.
    private IEnumerable<string> Service() =>
        fleet
            .Reachable.Where(node => node.Active == _version && node.Find(_version)?.Health == HealthState.Unhealthy)
            .GroupBy(node => node.Find(_version)!.Reason)
            .Select(nodes => $"{_version} is already active on {NodeNames.Of(nodes)}, but does not serve clients. {nodes.Key}");

    private IEnumerable<string> Safety()
    {
        if (Where(node => node.Active == _version && !node.LiveVersions.Any(other => other < _version)) is { } only)
            yield return $"{_version} is the only version on {only}, and a rollback would withdraw it there. "
                + "Add the other nodes with Publish-AppVersion.";
        if (!_planner.IsCutover || _planner.IsFirstDeployment)
            yield break;

        if (release is { Hooks.Migrate: null, State.Count: > 0 })
            yield return "The release has state but no migrate hook, so a cutover cannot copy the data.";
        if (Where(node => node.Traffic is { IsPaused: true } or { Cutover.State: CutoverState.Running }) is { } busy)
            yield return $"Clients are paused or a cutover is running on {busy}. See Get-AppTraffic.";
    }

    // A withdrawn version's release is deleted when its stop ends, and the upload waits for that.
    private bool HasConflict(NodeSnapshot node) =>
        node.HasOtherRelease
        && node.Find(_version)
            is { State: AppVersionState.Running }
                or { HasServed: true, State: not (AppVersionState.Stopping or AppVersionState.Withdrawn) };

    private string? Where(Func<NodeSnapshot, bool> matches) =>
        fleet.Reachable.Any(matches) ? NodeNames.Of(fleet.Reachable.Where(matches)) : null;
}

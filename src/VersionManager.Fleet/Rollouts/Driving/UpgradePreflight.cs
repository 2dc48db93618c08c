using System.Security.Cryptography;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A rollout that passed the preflight checks.</summary>
/// <param name="Target">Its record, which is not signed yet if it is new.</param>
/// <param name="Fleet">The nodes.</param>
/// <param name="IsNew">False if it is already open.</param>
/// <param name="Warnings">What the operator should know.</param>
internal sealed record PreparedUpgrade(RolloutTarget Target, FleetSnapshot Fleet, bool IsNew, IReadOnlyList<string> Warnings);

/// <summary>Checks a release, the nodes and the options, and plans the rollout. It changes nothing.</summary>
internal sealed class UpgradePreflight(ReleaseFolder release, RolloutOptions options, RolloutAuthor author, FleetWork work)
{
    private readonly string _digest = Convert.ToHexString(SHA256.HashData(release.ManifestBytes));

    /// <exception cref="NodeException">The rollout cannot start. The message lists every problem.</exception>
    public async Task<PreparedUpgrade> RunAsync(IReadOnlyList<NodeReference> nodes)
    {
        var reader = new SnapshotReader(release, author.Signer) { ReadsShadows = options.Shadow is not null };
        Task<FleetSnapshot> reading = reader.ReadAsync(work, nodes);
        List<string> problems = [.. InspectRelease()];
        FleetSnapshot fleet = await reading.ConfigureAwait(false);
        RolloutEnvelope? latest = await new RolloutSurvey(author, work)
            .LatestAsync(fleet.Nodes.Select(node => node.Status))
            .ConfigureAwait(false);
        fleet = fleet with { Latest = latest?.Open() };
        problems.AddRange(reader.Problems);

        if (fleet.Latest is { } open && open.Version == release.Manifest.Version && (open.IsOpen || IsRetiring(fleet, open)))
        {
            if (!open.IsAborted && RolloutPlan.Require(open).Release != _digest)
                problems.Add(
                    "The open rollout is of a different release with this version. Use Resume-AppRollout or Stop-AppRollout."
                );
            Require(problems);
            RolloutTarget target = TargetOf(latest!);
            target.RequireAllMembers();
            return new PreparedUpgrade(
                target,
                fleet,
                IsNew: false,
                ["The rollout is already open, and keeps its nodes and options."]
            );
        }

        // Checked here, because the step itself may run in a shell without the release.
        if (options.Shadow is not null && ShadowRecipe.IsOutdated(release))
            problems.Add(
                "The release's recipe does not support shadows, and would disturb the active version. "
                    + "Make the release again with New-AppRelease -Recipe -Force."
            );
        var checks = new FleetChecks(release.Manifest, fleet, options);
        var shadows = new ShadowChecks(release.Manifest, fleet, options);
        Require([
            .. problems,
            .. checks.Problems(),
            .. shadows.Problems(),
            .. new OptionChecks(release.Manifest, fleet, options).Problems(),
        ]);
        await new DataLossWarning(work)
            .CheckAsync(nodes.IntersectBy(fleet.Reachable.Select(node => node.Name), node => node.Name), release.Manifest)
            .ConfigureAwait(false);
        IEnumerable<string> pending = fleet
            .Pending(release.Manifest.Version)
            .Intersect(fleet.Reachable)
            .Select(node => node.Name);
        await StorageWarning
            .WriteAsync(work, nodes.IntersectBy(pending, node => node.Name), release.Manifest.Application)
            .ConfigureAwait(false);
        // Nothing shows whether a server also runs background jobs.
        if (new RolloutPlanner(release.Manifest, fleet, options) is { Pending: [_, ..], Old.Working: [_, ..] working })
            work.Output.WriteHost($"Without -Keep, {NodeNames.Of(working)} will keep running, with any background jobs.");
        if (reader.UnsignedNodes > Publication.MostUnsigned)
            work.Output.WriteWarning($"{reader.UnsignedNodes} nodes run unsigned releases. See Install-VmNode -AllowedSigner.");
        return new PreparedUpgrade(TargetOf(Plan(fleet)), fleet, IsNew: true, [.. checks.Warnings(), .. shadows.Warnings()]);

        RolloutTarget TargetOf(RolloutEnvelope record) =>
            new(record, nodes, author, fleet.Reachable.All(node => node.Status!.HasCoordinator)) { Release = release };
    }

    private bool IsRetiring(FleetSnapshot fleet, RolloutRecord record) =>
        (options.Retire || options.Keep is not null) && !record.IsFinished() && fleet.Pending(record.Version).Length == 0;

    private RolloutEnvelope Plan(FleetSnapshot fleet)
    {
        RolloutRecord record = new RolloutPlanner(release.Manifest, fleet, options).Plan(
            RandomNumberGenerator.GetHexString(16, lowercase: true),
            _digest
        );
        var envelope = RolloutEnvelope.Of(record with { Operator = author.Name, Updated = DateTimeOffset.UtcNow });
        if (RolloutChecks.Fault(record) is { } fault)
            Require([$"Invalid rollout: {fault}"]);
        // Later revisions add failures, and a rollback must always fit.
        if (envelope.Json.Length > RolloutChecks.MaximalLength * 3 / 4)
            Require(["The plan is too large for a rollout record. Use fewer nodes or steps."]);
        return envelope;
    }

    private IEnumerable<string> InspectRelease()
    {
        ReleaseCheck[] findings =
        [
            .. new ReleaseInspection(release.Path, [], null, TimeProvider.System)
                .Run(work.Cancellation)
                .Where(check => !check.Passed),
        ];
        foreach (ReleaseCheck hint in findings.Where(check => !check.Required))
            work.Output.WriteVerbose(hint.Detail);
        return Finding.Summarize(findings.Where(check => check.Required).Select(check => Finding.Error(check.Detail)));
    }

    private void Require(List<string> problems)
    {
        if (problems.Count == 0)
            return;
        string heading = $"Nothing was changed: {release.Manifest.Application} {release.Manifest.Version} cannot be rolled out.";
        throw new NodeException(
            NodeErrorKind.PreflightFailed,
            release.Manifest.Application,
            string.Join("\n- ", problems.Prepend(heading))
        );
    }
}

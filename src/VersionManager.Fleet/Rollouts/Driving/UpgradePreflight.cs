using System.Security.Cryptography;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using Finding = VersionManager.Contracts.Findings.Finding;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A rollout that passed the preflight checks.</summary>
/// <param name="Target">Its record, which is not signed yet if it is new.</param>
/// <param name="Fleet">The nodes.</param>
/// <param name="IsNew">False if it is already open.</param>
/// <param name="Warnings">What the operator should know.</param>
internal sealed record PreparedUpgrade(RolloutTarget Target, FleetSnapshot Fleet, bool IsNew, IReadOnlyList<string> Warnings)
{
    public string Heading => $"{(IsNew ? "Roll out" : "Resume the rollout of")} {Target.Name} on {Target.MemberNames}";

    public Task<AppRollout> DriveAsync(RolloutDriver driver, CancellationToken cancellation) =>
        IsNew ? driver.StartAsync(cancellation) : driver.TakeOverAsync(cancellation);
}

/// <summary>Checks a release, the nodes and the options, and plans the rollout. It changes nothing.</summary>
internal sealed class UpgradePreflight(ReleaseFolder release, RolloutOptions options, RolloutAuthor author, FleetWork work)
{
    private readonly string _digest = Convert.ToHexString(SHA256.HashData(release.ManifestBytes));
    private readonly SnapshotReader _reader = new(release, author.Signer) { ReadsShadows = options.Shadow is not null };
    private RolloutEnvelope? _latest;

    /// <inheritdoc cref="RolloutRecord.SettingsRevision"/>
    public string? SettingsRevision { get; set; }

    /// <summary>The problems so far, to which a caller may add its own.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Whether the inspection found the release's files as they were when it was made.</summary>
    public bool IsIntact { get; private set; }

    /// <summary>The names of a deployment's hosts, selected or not, which share one migration; null without a file.</summary>
    public IEnumerable<string>? Hosts { get; init; }

    /// <exception cref="NodeException">The rollout cannot start. The message lists every problem.</exception>
    public async Task<PreparedUpgrade> RunAsync(IReadOnlyList<NodeReference> nodes)
    {
        FleetSnapshot fleet = await InspectAsync(nodes).ConfigureAwait(false);
        // A deployment has checked the folders, with those of its file.
        if (Hosts is null && fleet.Pending(release.Manifest.Version).Length > 0)
        {
            NodeReference[] reachable = [.. nodes.IntersectBy(fleet.Reachable.Select(node => node.Name), node => node.Name)];
            AddFindings(await new FolderSurvey(release.Manifest, null, work).FindAsync(reachable, []).ConfigureAwait(false));
        }
        return await CheckAsync(fleet, nodes).ConfigureAwait(false);
    }

    /// <summary>Makes a problem of each finding that lacks consent, and warns of the others.</summary>
    public void AddFindings(IEnumerable<Finding> findings)
    {
        Finding[] judged = work.Consent.Judge(findings);
        Problems.AddRange(judged.Texts(Severity.Refusal).Except(Problems).ToArray());
        foreach (string warning in judged.Texts(Severity.Warning))
            work.Output.WriteWarning(warning);
    }

    /// <summary>Reads the nodes, and checks the release meanwhile.</summary>
    public async Task<FleetSnapshot> InspectAsync(IReadOnlyList<NodeReference> nodes)
    {
        Task<FleetSnapshot> reading = ReadAsync(nodes);
        Problems.AddRange(release is { Source: null, IsPlaceholder: false } ? InspectRelease() : []);
        IsIntact = Problems is [];
        FleetSnapshot fleet = await reading.ConfigureAwait(false);
        Problems.AddRange(_reader.Problems);
        return fleet;
    }

    public async Task<FleetSnapshot> ReadAsync(IReadOnlyList<NodeReference> nodes)
    {
        FleetSnapshot fleet = await _reader.ReadAsync(work, nodes).ConfigureAwait(false);
        _latest = await new RolloutSurvey(author, work)
            .LatestAsync(fleet.Nodes.Select(node => node.Status))
            .ConfigureAwait(false);
        return fleet with { Latest = _latest?.Open() };
    }

    /// <summary>Plans the rollout for the inspected fleet, or a part of it.</summary>
    /// <exception cref="NodeException">The rollout cannot start.</exception>
    public async Task<PreparedUpgrade> CheckAsync(FleetSnapshot fleet, IReadOnlyList<NodeReference> nodes)
    {
        if (fleet.Latest is { } open && open.Version == release.Manifest.Version && (open.IsOpen || IsRetiring(fleet, open)))
        {
            if (!open.IsAborted && RolloutPlan.Require(open).Release != _digest)
                Problems.Add(
                    "The open rollout is of a different release with this version. Use Resume-AppRollout or Stop-AppRollout."
                );
            Require([]);
            RolloutTarget target = TargetOf(_latest!);
            target.RequireAllMembers();
            return new PreparedUpgrade(
                target,
                fleet,
                IsNew: false,
                ["The rollout is already open, and keeps its nodes and options."]
            );
        }

        AddFindings(await FindUnsavedFilesAsync(fleet, nodes).ConfigureAwait(false));
        var checks = new FleetChecks(release.Manifest, fleet, options);
        var shadows = new ShadowChecks(release.Manifest, fleet, options);
        AddFindings(
            await new StateCheck(release.Manifest.Application, release.Manifest.Version, release.Manifest, work)
                .FindAsync(nodes.IntersectBy(fleet.Reachable.Select(node => node.Name), node => node.Name))
                .ConfigureAwait(false)
        );
        Require([.. checks.Problems(), .. shadows.Problems(), .. new OptionChecks(release.Manifest, fleet, options).Problems()]);
        await FleetSplit.CheckAsync(nodes, release.Manifest.Clustered, work).ConfigureAwait(false);
        var migrations = new MigrationSurvey(release, work);
        fleet = await migrations.ExtendAsync(fleet, Hosts).ConfigureAwait(false);
        Require(migrations.Problems);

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
        if (_reader.UnsignedNodes > Publication.MostUnsigned)
            work.Output.WriteWarning($"{_reader.UnsignedNodes} nodes run unsigned releases. See Install-VmNode -AllowedSigner.");
        return new PreparedUpgrade(TargetOf(Plan(fleet)), fleet, IsNew: true, [.. checks.Warnings(), .. shadows.Warnings()]);

        RolloutTarget TargetOf(RolloutEnvelope record) =>
            new(record, nodes, author, fleet.Reachable.All(node => node.Status is { HasCoordinator: true }))
            {
                Release = release,
            };
    }

    // The versions that lose their clients, and those that the rollout stops.
    private Task<Finding[]> FindUnsavedFilesAsync(FleetSnapshot fleet, IReadOnlyList<NodeReference> nodes)
    {
        var planner = new RolloutPlanner(release.Manifest, fleet, options);
        bool stopsOlder = planner.Old is { Retired.Length: > 0 } or { Pruning: not null };
        return UnsavedFiles.FindAsync(
            work,
            nodes.IntersectBy(fleet.Reachable.Select(node => node.Name), node => node.Name),
            release.Manifest.Application,
            (name, version) =>
                version < release.Manifest.Version
                && (stopsOlder || planner.Pending.Any(node => node.Name == name && node.Active == version))
        );
    }

    private bool IsRetiring(FleetSnapshot fleet, RolloutRecord record) =>
        (options.Retire || options.Keep is not null) && !record.IsFinished() && fleet.Pending(record.Version).Length == 0;

    private RolloutEnvelope Plan(FleetSnapshot fleet)
    {
        RolloutRecord record = new RolloutPlanner(release.Manifest, fleet, options).Plan(
            RandomNumberGenerator.GetHexString(16, lowercase: true),
            _digest
        );
        var envelope = RolloutEnvelope.Of(
            record with
            {
                Operator = author.Name,
                Updated = DateTimeOffset.UtcNow,
                SettingsRevision = SettingsRevision,
            }
        );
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
        return Releases.Finding.Summarize(
            findings.Where(check => check.Required).Select(check => Releases.Finding.Error(check.Detail))
        );
    }

    /// <summary>Fails if there is a problem so far, or among the further ones.</summary>
    public void Require(List<string> further)
    {
        if (Problems.Count + further.Count == 0)
            return;
        string heading = $"Nothing was changed: {release.Manifest.Application} {release.Manifest.Version} cannot be rolled out.";
        throw new NodeException(
            NodeErrorKind.PreflightFailed,
            release.Manifest.Application,
            string.Join("\n- ", Problems.Union(further).Prepend(heading))
        );
    }
}

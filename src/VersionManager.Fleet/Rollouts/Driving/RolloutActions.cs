using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollbacks;
using VersionManager.Fleet.Stopping;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Carries out a rollout's actions with the code behind Publish-, Switch- and Stop-AppVersion.</summary>
internal sealed class RolloutActions(RolloutTarget target, FleetWork work, DriverSettings settings) : IRolloutActions
{
    private static readonly TimeSpan SuspectedDrain = TimeSpan.FromSeconds(10);

    private readonly string _application = target.Record.Application;
    private readonly ConcurrentDictionary<(string Node, Version Version), AppVersion> _stopped = new();

    /// <summary>The versions that these actions have stopped, once for each node.</summary>
    public IEnumerable<AppVersion> Stopped => _stopped.Values;

    public bool HasRelease => target.Release is not null;

    public int ScriptGates => settings.Gates.Count;

    private RolloutPlan Plan => field ??= RolloutPlan.Require(target.Record);

    private NodeReference[] Nodes => [.. target.Members.Select(member => member.Reference)];

    public async Task UploadAsync(string member, CancellationToken cancellation)
    {
        ReleaseFolder release = target.Release ?? throw new InvalidOperationException("This command has no release.");
        await Step(cancellation)
            .RequireAsync(step => new Publication(release, step).AddMembersAsync(Nodes))
            .ConfigureAwait(false);
        var publication = new Publication(release, Step(cancellation));
        await target[member]
            .UploadAsync(node => publication.SendAsync(node, _application, start: false), cancellation)
            .ConfigureAwait(false);
    }

    public async Task<bool> LacksReleaseAsync(string member, CancellationToken cancellation)
    {
        VmNode node = await target[member].ConnectAsync(cancellation).ConfigureAwait(false);
        return !(await NodeTraffic.ReadVersionsAsync(node, _application, cancellation).ConfigureAwait(false)).Any(known =>
            known.Version == target.Record.Version && known is { ReleaseBytes: > 0 } or { State: AppVersionState.Upgrading }
        );
    }

    public Task RecordMigrationAsync(string member, SchemaMigration migration, CancellationToken cancellation) =>
        target[member]
            .SendAsync((client, token) => client.RecordSchemaMigrationAsync(_application, migration, token), cancellation);

    public Task StartMigrationAsync(SchemaMigration migration, CancellationToken cancellation) =>
        target[migration.Node]
            .SendAsync((client, token) => client.StartSchemaMigrationAsync(_application, migration, token), cancellation);

    public Task ReportToOutsidersAsync(SchemaMigration migration, CancellationToken cancellation) =>
        Step(cancellation)
            .AskAsync(
                Plan.Migration!.Outsiders.Values.Select(MigrationSurvey.FindConnected).OfType<NodeReference>(),
                async (node, timeout) =>
                {
                    await node.Client.RecordSchemaMigrationAsync(_application, migration, timeout).ConfigureAwait(false);
                    return true;
                }
            );

    public async Task SwitchAsync(IReadOnlyList<string> members, Version version, CancellationToken cancellation)
    {
        bool isRollback = version != target.Record.Version;
        bool acceptsLoss = isRollback && (settings.AcceptDataLoss || Plan.RollbackLosesData);
        TimeSpan? maxPause = settings.MaxPause ?? (Plan.Times.MaxPause * TimeSpan.FromSeconds(1));
        var options = new CutoverOptions(maxPause, acceptsLoss, SkipMigration: false, [], []) { Signer = target.Author.Signer };
        NodeReference[] nodes =
        [
            .. members.Select(name => target[name]).Where(node => node.IsGiven).Select(node => node.Reference),
        ];
        foreach (PlannedCutover cutover in await Step(cancellation).RequireAsync(PlanAsync).ConfigureAwait(false))
            await RunAsync(cutover, cancellation).ConfigureAwait(false);

        async Task<IReadOnlyList<PlannedCutover>> PlanAsync(FleetWork step)
        {
            if (isRollback)
                return await new RollbackPlanner(options, step)
                    .PlanSwitchBackAsync(_application, nodes, target.Record.Version, version)
                    .ConfigureAwait(false);
            TrafficSurvey survey = await TrafficSurvey.AskAsync(step, nodes, _application, []).ConfigureAwait(false);
            return await new CutoverPlanner(options, step).PlanAsync(survey, _ => version).ConfigureAwait(false);
        }
    }

    public Task DisconnectAsync(IReadOnlyList<string> members, CancellationToken cancellation) =>
        new FleetDrain(_application, target.Record.Version, SuspectedDrain, Step(cancellation))
        {
            Consequence = $"Open connections may stay on {target.Record.Version}.",
        }.RunAsync(members.Select(member => target[member].Reference));

    public async Task StopAsync(string member, CancellationToken cancellation)
    {
        var request = new StopVersionRequest(DrainSeconds: 0, Obsolete: false, RemoveState: false, Force: true)
        {
            FinishRequests = true,
        };
        VmNode node = await target[member].ConnectAsync(cancellation).ConfigureAwait(false);
        Remember(
            await new VersionStop(_application, target.Record.Version, request, target.Author.Signer, work.Output)
                .RunAsync(node, cancellation)
                .ConfigureAwait(false)
        );
    }

    public async Task RetireAsync(Version version, CancellationToken cancellation)
    {
        TrafficSurvey survey = await TrafficSurvey.AskAsync(Step(cancellation), Nodes, _application, []).ConfigureAwait(false);
        if (survey.Failures is [var failure, ..])
            throw failure.Error;
        if (StopCheck.FindUnserved(survey, version) is { } unserved)
            throw new NodeException(NodeErrorKind.SuccessorUnhealthy, _application, unserved);
        await RequireSavedFilesAsync([version], cancellation).ConfigureAwait(false);
        await new FleetDrain(_application, version, TimeSpan.FromSeconds(Plan.Times.Drain), Step(cancellation))
            .RunAsync(FleetDrain.NodesOf(survey, version))
            .ConfigureAwait(false);

        var request = new StopVersionRequest(
            Plan.Times.Drain,
            Obsolete: true,
            RemoveState: Plan.Pruning is { RemoveState: true },
            Force: false,
            $"{target.Record.Version} was rolled out."
        )
        {
            FinishRequests = Plan.Times.FinishRequests,
        };
        var stop = new VersionStop(_application, version, request, target.Author.Signer, work.Output);
        await Task.WhenAll(
                survey
                    .Nodes.Where(node => node.StateOf(version) is not null)
                    .Select(async node =>
                        Remember(
                            await stop.RunAsync(await node.Node.ConnectAsync(cancellation).ConfigureAwait(false), cancellation)
                                .ConfigureAwait(false)
                        )
                    )
            )
            .ConfigureAwait(false);
    }

    public async Task PruneAsync(CancellationToken cancellation)
    {
        await RequireSavedFilesAsync([.. Plan.Pruning!.Kept, .. Plan.Pruning.Pruned], cancellation).ConfigureAwait(false);
        await new FleetPruning(_application, Plan.Times.DrainLimit(), target.Author.Signer, Step(cancellation), Remember)
            .RunAsync(Nodes, Plan.Pruning.Kept, Plan.Pruning.Pruned)
            .ConfigureAwait(false);
    }

    public Task<ShadowOutcome> RunShadowAsync(IReadOnlyList<string> members, CancellationToken cancellation) =>
        new RolloutShadow(target, Plan, Step(cancellation)).RunAsync(members);

    public Task<string?> RunGateAsync(int index, GateContext context, CancellationToken cancellation)
    {
        GateContext local = context with { Node = [.. context.Node.Select(member => target[member].Reference.Name)] };
        return settings.Gates[index](local, cancellation);
    }

    // The old versions have had clients since the preflight checks.
    private async Task RequireSavedFilesAsync(Version[] old, CancellationToken cancellation)
    {
        var found = await UnsavedFiles
            .FindAsync(Step(cancellation), Nodes, _application, (_, version) => old.Contains(version))
            .ConfigureAwait(false);
        if (work.Consent.Judge(found).Texts(Severity.Refusal) is [_, ..] refusals)
            throw new NodeException(NodeErrorKind.HarmNotAccepted, _application, string.Join(' ', refusals));
    }

    private void Remember(AppVersion stopped) => _stopped.TryAdd((stopped.Node, stopped.Version), stopped);

    private FleetWork Step(CancellationToken cancellation) => work with { Cancellation = cancellation };

    private async Task RunAsync(PlannedCutover cutover, CancellationToken cancellation)
    {
        string node = cutover.Coordinator.Name;
        if (cutover.LossWarning is { } loss)
            work.Output.WriteWarning($"{node}: {loss}");
        foreach (string note in cutover.Notes)
            work.Output.WriteVerbose(note);
        if (await new CutoverRunner(cutover, Step(cancellation)).RunAsync().ConfigureAwait(false) is not { } done)
            return;
        if (done.Pause is { } pause)
            work.Output.WriteHost($"  {node}: switched to {done.To}; clients waited {pause.TotalMilliseconds:0} ms.");
        work.Output.WriteHost($"  {node}: {done.VerificationSummary}");
    }
}

using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Fleet.Cutovers;

/// <summary>Chooses the nodes that coordinate cutovers, and has them run their checks. It changes nothing.</summary>
internal sealed class CutoverPlanner(CutoverOptions options, FleetWork work)
{
    /// <summary>Whether a node could not be planned. Its error has been written.</summary>
    public bool HasFailures { get; private set; }

    /// <summary>Plans one cutover for a cluster, or else one for each node.</summary>
    /// <param name="survey">The nodes.</param>
    /// <param name="targetOf">The version that is to get a node's clients; null to leave the node as it is.</param>
    /// <exception cref="NodeException">No node may switch.</exception>
    public async Task<IReadOnlyList<PlannedCutover>> PlanAsync(TrafficSurvey survey, Func<NodeTraffic, Version?> targetOf)
    {
        NodeTraffic[] affected = [.. survey.Nodes.Where(node => node.Versions.Count > 0)];
        if (!await new SigningCheck(options.Signer, work).AllowsAsync(survey.Application, affected).ConfigureAwait(false))
        {
            HasFailures = true;
            return [];
        }
        PlannedCutover[] drafts = survey.Cluster is { } cluster
            ? await ForClusterAsync(survey, cluster, targetOf).ConfigureAwait(false)
            : ForEachNode(survey, targetOf);
        ConcurrentDictionary<PlannedCutover, PlannedCutover> passed = [];
        await work.ForEachAsync(
                drafts,
                async draft => passed[draft] = await CheckAsync(draft).ConfigureAwait(false),
                (draft, error) => Fail(draft.Coordinator.Node, error)
            )
            .ConfigureAwait(false);
        return [.. drafts.Where(passed.ContainsKey).Select(draft => passed[draft])];
    }

    private PlannedCutover[] ForEachNode(TrafficSurvey survey, Func<NodeTraffic, Version?> targetOf)
    {
        foreach ((NodeReference node, Exception error) in survey.Failures)
            Fail(node, error);
        // A typing error must not switch the node that was meant. A node that is down may be missing from Get-VmNode.
        if (survey.UnmatchedExclusions.FirstOrDefault(name => NodeRegistry.Shared.AddressOf(name) is null) is { } unknown)
        {
            throw new NodeException(
                NodeErrorKind.MemberNotFound,
                unknown,
                $"Nothing was changed: -Exclude names '{unknown}', which is not among the given nodes."
            );
        }
        if (options.Include is [var included, ..])
        {
            throw new NodeException(
                NodeErrorKind.MemberNotFound,
                included.Name,
                $"Nothing was changed: {survey.Application} is not clustered, so -Include does not apply. Use -Node."
            );
        }
        return
        [
            .. from node in survey.Nodes
            let target = targetOf(node)
            where target is not null
            select new PlannedCutover(survey.Application, node, [], options.RequestFor(target, work.Consent)),
        ];
    }

    private async Task<PlannedCutover[]> ForClusterAsync(
        TrafficSurvey survey,
        TrafficInfo cluster,
        Func<NodeTraffic, Version?> targetOf
    )
    {
        // What counts is whether the coordinator reaches a member, not whether this machine does.
        foreach ((_, Exception error) in survey.Failures)
            work.Output.WriteWarning(error.Message);
        var addresses = new MemberAddresses(cluster, work);
        string[] exclude = await addresses.ResolveAsync(options.Exclude).ConfigureAwait(false);
        string[] include = await addresses.ResolveAsync(options.Include).ConfigureAwait(false);
        NodeTraffic coordinator = ChooseCoordinator(survey, exclude);
        if (targetOf(coordinator) is not { } target)
            return [];
        SwitchRequest request = options.RequestFor(target, work.Consent) with
        {
            Exclude = exclude,
            Include = include,
            Members = survey.Addresses,
        };
        return
        [
            new PlannedCutover(survey.Application, coordinator, [.. survey.Nodes.Where(node => node != coordinator)], request),
        ];
    }

    private static NodeTraffic ChooseCoordinator(TrafficSurvey survey, string[] exclude) =>
        survey
            .Admitted.Where(node => node.Traffic is { IsClustered: true } && !exclude.Contains(node.Address))
            .OrderByDescending(node => node.Traffic!.Generation)
            .ThenByDescending(node =>
                node.Traffic!.Cutover is { State: CutoverState.Running } run && run.Coordinator == node.Address
            )
            .FirstOrDefault()
        ?? throw new NodeException(
            NodeErrorKind.CutoverBlocked,
            survey.Names,
            $"Nothing was changed: an excluded member cannot coordinate a cutover of {survey.Application}. "
                + "Give a member that is not excluded with -Node."
        );

    private async Task<PlannedCutover> CheckAsync(PlannedCutover draft)
    {
        VmNode node = await draft.Coordinator.Node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
        work.Output.Progress(node.Name, "Running the checks");
        try
        {
            SwitchPlan plan = await node
                .Client.PlanSwitchAsync(draft.Application, draft.Request, work.Cancellation)
                .ConfigureAwait(false);
            (string, Version)[] versions = plan is { IsNeeded: true, From: { } from }
                ? [(draft.Application, from), (draft.Application, plan.To)]
                : [];
            List<string> poolers = await UnsafePooler.FindAsync(node, versions, work.Cancellation).ConfigureAwait(false);
            foreach (string warning in poolers.Concat(plan.Warnings ?? []).Where(options.ShowsWarning))
                work.Output.WriteWarning($"{node.Name}: {warning}");
            return draft with { Plan = plan, Signer = options.Signer };
        }
        catch (ProblemException busy) when (busy.Code == ProblemCode.CutoverInProgress)
        {
            return draft with { Running = await draft.JoinAsync(node, busy, work.Cancellation).ConfigureAwait(false) };
        }
    }

    private void Fail(NodeReference node, Exception error)
    {
        HasFailures = true;
        work.Fail(error, node.Name);
    }
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Publishing;

namespace VersionManager.Fleet.Handovers;

/// <summary>Checks the plans of all nodes together.</summary>
internal static class HandoverGroup
{
    /// <summary>Returns the handovers in the order in which they must run; null after it has reported why they cannot.</summary>
    public static async Task<PlannedHandover[]?> TryPlanAsync(IEnumerable<PlannedHandover> plans, FleetWork work)
    {
        try
        {
            PlannedHandover[] ordered = await ReplicaSet
                .ArrangeAsync([.. plans.DistinctBy(plan => (plan.Node, plan.Name))])
                .ConfigureAwait(false);
            RequireOneRelease(ordered);
            NodeReference[] members =
            [
                .. from plan in ordered where plan.SharedRelease is not null select new NodeReference(plan.Node),
            ];
            await FleetSplit.CheckAsync(members, isCluster: true, work).ConfigureAwait(false);
            return ordered.All(plan => HasUsableFolder(plan, work)) ? ordered : null;
        }
        catch (NodeException error)
        {
            work.Fail(error, error.Node);
        }
        catch (ProblemException error)
        {
            work.Fail(error, error.Node);
        }
        return null;
    }

    /// <summary>Whether the guests that the handovers stop have no unsaved files; otherwise an error says so.</summary>
    public static async Task<bool> KeepsFilesAsync(IEnumerable<PlannedHandover> plans, FleetWork work)
    {
        List<Finding> findings = [];
        foreach (var same in plans.Where(plan => plan.Request.Kind != HandoverKind.Import).GroupBy(plan => plan.Application))
        {
            IEnumerable<NodeReference> nodes = same.Select(plan => new NodeReference(plan.Node));
            findings.AddRange(await UnsavedFiles.FindAsync(work, nodes, same.Key, Stops).ConfigureAwait(false));

            bool Stops(string node, Version version) =>
                same.Any(plan =>
                    plan.Node.Name == node && (plan.Request.Kind == HandoverKind.Export || plan.Request.Version == version)
                );
        }
        return work.Allows(NodeNames.Of(plans.Select(plan => plan.Node.Name)), findings);
    }

    private static void RequireOneRelease(PlannedHandover[] plans)
    {
        if (plans.DistinctBy(plan => plan.SharedRelease).ToArray() is not [var one, var other, ..])
            return;
        string message =
            $"a cluster needs one release, but this would be {other.SharedRelease}, "
            + $"and {one.Node.Name}'s {one.SharedRelease}. Make the members alike first.";
        throw NodeErrorKind.HandoverFailed.At(other.Node.Name, TerminalText.Escape(message));
    }

    private static bool HasUsableFolder(PlannedHandover plan, FleetWork work)
    {
        try
        {
            plan.CheckRelease?.Invoke();
            return true;
        }
        catch (Exception error) when (error is ReleaseException or IOException or UnauthorizedAccessException)
        {
            work.Fail(error, plan.Node.Name);
            return false;
        }
    }
}

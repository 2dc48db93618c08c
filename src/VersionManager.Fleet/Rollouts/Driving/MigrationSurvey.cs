using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Reads the nodes that a rollout leaves out, because one of them may have run the release's migration.</summary>
internal sealed class MigrationSurvey(ReleaseFolder release, FleetWork work)
{
    /// <summary>Why the migration must not run.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>The session's node with an address; null for none. A name from a record is never connected to.</summary>
    public static NodeReference? FindConnected(string address) =>
        NodeRegistry.Shared.Nodes.FirstOrDefault(node => node.IPAddress == address) is { } node ? new NodeReference(node) : null;

    /// <summary>The nodes that shared the database in the last rollout, and that the fleet lacks.</summary>
    public static IEnumerable<(string Name, string Address)> LeftOut(FleetSnapshot fleet)
    {
        if (fleet.Latest is not { } last)
            return [];
        return last
            .Members.Select(member => (member.Name, member.Address))
            .Concat(RolloutPlan.Read(last)?.Migration?.Outsiders.Select(node => (Name: node.Key, Address: node.Value)) ?? [])
            .Where(other =>
                !fleet.Nodes.Concat(fleet.Others).Any(node => node.Address == other.Address || node.Name == other.Name)
            )
            .DistinctBy(other => other.Address);
    }

    /// <summary>A problem for each hook that runs outside the rollout, which would never learn its result.</summary>
    public static IEnumerable<string> RunningOutside(IEnumerable<NodeSnapshot> others) =>
        from node in others
        from migration in node.Status?.Migrations ?? []
        where migration.State == SchemaMigrationState.Running
        select $"The migration of {migration.Version} is still running on {node.Name}. Run this again when it has ended.";

    /// <summary>Returns the fleet with those nodes among its <see cref="FleetSnapshot.Others"/>.</summary>
    /// <param name="fleet">The given nodes.</param>
    /// <param name="hosts">The names of all hosts of the deployment; null to take those of the last rollout.</param>
    public async Task<FleetSnapshot> ExtendAsync(FleetSnapshot fleet, IEnumerable<string>? hosts)
    {
        Version version = release.Manifest.Version;
        if (!release.Manifest.MigratesOnce() || fleet.Pending(version).Length == 0)
            return fleet;
        IEnumerable<string> given = fleet.Nodes.Concat(fleet.Others).Select(node => node.Name);
        NodeReference[] outsiders = hosts is null
            ? [.. FindEarlierMembers(fleet)]
            : [.. hosts.Except(given, StringComparer.OrdinalIgnoreCase).Select(name => new NodeReference(name))];
        if (outsiders.Length == 0)
            return fleet;
        FleetSnapshot others = await new SnapshotReader(release, RecordSigner.None)
            .ReadAsync(work, outsiders)
            .ConfigureAwait(false);
        foreach (NodeSnapshot node in others.Nodes.Where(node => node is { Error: not null, LacksDaemon: false }))
            work.Output.WriteWarning($"{node.Name} was not asked whether it has run the migration of {version}. {node.Error}");
        Problems.AddRange(RunningOutside(others.Reachable));
        return fleet with { Others = [.. fleet.Others, .. others.Reachable] };
    }

    private IEnumerable<NodeReference> FindEarlierMembers(FleetSnapshot fleet)
    {
        foreach ((string name, string address) in LeftOut(fleet))
        {
            if (FindConnected(address) is { } node)
                yield return node;
            else
                Problems.Add(
                    $"{name} also runs the application, and may have run the migration of {release.Manifest.Version}. "
                        + "Connect to it with Connect-VmNode. If it is down, give it with -Node and use -FailureBudget."
                );
        }
    }
}

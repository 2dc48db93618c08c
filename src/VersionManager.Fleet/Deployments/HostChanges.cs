using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Deployments;

/// <summary>Compares the file's hosts with those that its nodes have recorded. It is pure.</summary>
internal sealed class HostChanges
{
    private static readonly StringComparer Names = StringComparer.OrdinalIgnoreCase;

    public HostChanges(DesiredState file, IReadOnlyList<NodeState> nodes)
    {
        // A host that moves here from staging must not get the rest of staging drained.
        IGrouping<string, DeploymentRecord>? own = nodes
            .Select(node => node.Record)
            .OfType<DeploymentRecord>()
            .Where(record => record.Hosts.Count > 0 || !nodes.Any(node => file.Hosts.Contains(node.Name, Names)))
            .GroupBy(record => record.Id)
            .MaxBy(same => same.Count());
        Id = own?.Key ?? file.Nonce;
        DeployedHost[] seen = [.. nodes.Select(node => node.Host).OfType<DeployedHost>()];
        DeployedHost[] listed = [.. seen.Where(host => file.Hosts.Contains(host.Name, Names))];
        DeployedHost[] others =
        [
            .. (own?.SelectMany(record => record.Hosts) ?? [])
                .DistinctBy(host => host.Id)
                .Where(host =>
                    !listed.Any(now => now.Id == host.Id || (now.Name, now.Host, now.Port) == (host.Name, host.Host, host.Port))
                ),
        ];
        bool selectsAll =
            file.Hosts.Count > 0 && file.Hosts.Except(file.Untagged).ToHashSet(Names).SetEquals(nodes.Select(node => node.Name));
        string[] silent = [.. nodes.Where(node => node.Host is null).Select(node => node.Name), .. file.Untagged];
        Deleted = [.. others.Where(host => selectsAll && !silent.Contains(host.Name, Names))];
        All = [.. listed.Concat(others).OrderBy(host => host.Id, StringComparer.Ordinal)];
    }

    public string Id { get; }

    /// <summary>The present and the deleted hosts.</summary>
    public DeployedHost[] All { get; }

    /// <summary>The recorded hosts that the file no longer has; none unless the command covers the whole file.</summary>
    public DeployedHost[] Deleted { get; }

    /// <summary>Whether a deleted host may still serve. One that another file has taken over is left alone.</summary>
    public bool NeedsDrain(NodeState deleted) =>
        deleted.Snapshot.Error is not null || (deleted.Record is { Hosts.Count: > 0 } record && record.Id == Id);
}

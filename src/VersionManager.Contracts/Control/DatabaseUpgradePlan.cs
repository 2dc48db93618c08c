namespace VersionManager.Contracts.Control;

/// <summary>What a recipe has found for the upgrade of a host's server. The versions are the servers' own.</summary>
/// <param name="From">The version that serves before the upgrade.</param>
/// <param name="To">The wanted version, which may be older. It equals <paramref name="From"/> if nothing is to be done.</param>
/// <param name="FromPrograms">The folder of the serving version's programs.</param>
/// <param name="ToPrograms">The folder of the wanted version's programs.</param>
/// <param name="Port">The server's TCP port.</param>
/// <param name="Unit">The server's systemd unit; null if it has none.</param>
/// <param name="Disk">The folder on the data's file system in which the copy is made.</param>
public sealed record DatabaseUpgradePlan(
    Version From,
    Version To,
    string FromPrograms,
    string ToPrograms,
    int Port,
    string? Unit,
    string Disk
)
{
    /// <summary>The wanted version's release, with the changes and warnings of the upgrade. Null if none is needed.</summary>
    public HostPlan? Release { get; init; }
}

namespace VersionManager.Contracts.Control;

/// <summary>What a recipe has found for the upgrade of a host's server. The versions are the servers' own.</summary>
/// <param name="From">The version that serves before the upgrade.</param>
/// <param name="To">The wanted version, which may be older. It equals <paramref name="From"/> if nothing is to be done.</param>
/// <param name="FromPrograms">The folder of the serving version's programs.</param>
/// <param name="ToPrograms">The folder of the wanted version's programs.</param>
/// <param name="Port">The server's TCP port; 0 if it has only a Unix socket.</param>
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
    /// <summary>The name of the server's recipe.</summary>
    public string Recipe { get; init; } = "postgresql";

    /// <summary>The name of the serving program, for messages.</summary>
    public string Product { get; init; } = "PostgreSQL";

    /// <summary>The Debian release whose packages have the wanted programs; null if the host has them.</summary>
    public string? Suite { get; init; }

    /// <summary>Identifies the servers that replicate each other's data.</summary>
    public string? ClusterId { get; init; }

    /// <summary>How many hosts those servers have; 0 on a replica, which does not know.</summary>
    public int Hosts { get; init; } = 1;

    /// <summary>Keeps the name of the old data's folder apart from those of earlier upgrades; 0 without any.</summary>
    public int Revision { get; init; }

    /// <summary>The lasting changes that the result lists, a sentence each.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];

    /// <summary>The ids of the import's findings that the upgrade deals with, or that end with it.</summary>
    public IReadOnlyList<string>? Resolved { get; init; }

    /// <summary>Whether the import and the export each start a replica, instead of restarting the server.</summary>
    public bool HandsOverByReplication { get; init; }

    /// <summary>Null if the server has no method but replication.</summary>
    public RestartPlan? Restart { get; init; }

    /// <summary>Null for a database. A service's versions only number its releases, and its programs are files.</summary>
    public ServiceJob? Service { get; init; }

    /// <summary>The wanted version's release, with the changes and warnings of the upgrade. Null if none is needed.</summary>
    public HostPlan? Release { get; init; }
}

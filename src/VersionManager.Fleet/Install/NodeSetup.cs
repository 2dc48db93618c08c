namespace VersionManager.Fleet.Install;

/// <summary>What an installation brings to every node.</summary>
/// <param name="Programs">The daemon and the gateway.</param>
/// <param name="Signers">The publishers that nodes trust; null to leave them as they are.</param>
/// <param name="Keys">The key of the fleet that nodes join; null to leave their membership as it is.</param>
/// <param name="Settings">What changes in the nodes' configurations; null for nothing.</param>
internal sealed record NodeSetup(DaemonSource Programs, AllowedSigners? Signers, FleetKeys? Keys, NodeSettings? Settings = null)
{
    /// <summary>Whether a database upgrade installs the daemon for itself.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Whether <see cref="Keys"/> are only for nodes without a certificate.</summary>
    public bool KeepsMembership { get; init; }

    /// <summary>The operators that nodes trust; null to leave them as they are.</summary>
    public AllowedSigners? Operators { get; init; }
}

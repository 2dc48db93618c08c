namespace VersionManager.Contracts.Control;

/// <summary>The content of <see cref="NodeInfo.Capabilities"/>.</summary>
public static class Capability
{
    private const string Names = """
        advertised-address app-health application-user asset-headers batch-upload client-fence coordinator copy-only cutover
        data-comparison follower-rebuild deployments events file-upload fleet-key fleet-key-required follow-hook
        gateway-assets gateway-settings gateway-protocol guest-attach guest-commands guest-logs host-folders handovers
        metrics-listener migration-once page-gate prune release-clustered release-host-ports release-label release-links
        release-loopback-clients release-process release-read-only-root release-root release-scratch release-timeouts
        release-usr release-worker release-working-folder rollouts route-gates setting-rollback settings shadows
        shared-state signatures signed-records single-strategy traces unit-restrictions voting withdraw worker-host
        write-journal
        """;

    /// <summary>Frozen: a client finds a later feature by <see cref="NodeInfo.DaemonVersion"/>.</summary>
    public static IReadOnlyList<string> All { get; } = Names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
}

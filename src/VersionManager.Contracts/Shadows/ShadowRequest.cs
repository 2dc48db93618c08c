using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Shadows;

/// <summary>Asks for a shadow of a release, as part of its commit.</summary>
/// <param name="Id">16 lower-case hexadecimal digits, the same on all nodes and new for each shadow.</param>
public sealed record ShadowRequest(string Id)
{
    /// <summary>How long a node waits for the next <see cref="ShadowLease"/>, in seconds.</summary>
    public const int LeaseSeconds = 30;

    /// <summary>Whether the node removes the shadow when its lease expires.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The addresses of a cluster's members; null for this node alone. Members need a lease until they are ready, and
    /// begin each phase only when it allows that.</summary>
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>What the shadow may connect to, as <see cref="OutboundRule"/> writes it; null for nothing.</summary>
    public IReadOnlyList<string>? AllowOutbound { get; init; }

    /// <summary>Whether a release with the single strategy gets writes and is migrated despite
    /// <see cref="AllowOutbound"/>.</summary>
    public bool AllowWrites { get; init; }

    /// <summary>The ids of the harmful findings that the operator accepts, or kinds of harm; null for none.</summary>
    public IReadOnlyList<string>? Accept { get; init; }

    /// <summary>The memory limit, as in <c>release.json</c>; null for the default.</summary>
    public string? Memory { get; init; }

    /// <summary>The CPU limit in cores; null for the default.</summary>
    public double? Cpus { get; init; }

    /// <summary>Whether the shadow may share the active version's database, so that it gets no writes and no migration.</summary>
    public bool ReadsOnly(ReleaseManifest manifest) =>
        manifest.Strategy == ReleaseStrategy.Single && AllowOutbound is { Count: > 0 } && !AllowWrites;

    /// <summary>Why a release's shadow cannot be allowed a destination; null if it can.</summary>
    /// <param name="rule">The destination.</param>
    /// <param name="manifest">The release.</param>
    /// <param name="otherPorts">The ports of the application's other versions.</param>
    public static string? FindOutboundFault(OutboundRule rule, ReleaseManifest manifest, IEnumerable<ManagedPort> otherPorts)
    {
        if (rule.Port.Port is WellKnown.OverlayPort or (>= WellKnown.FirstVersionPort and <= WellKnown.LastVersionPort))
            return "it has a port that daemons use to reach real versions.";
        if (manifest.Ports.Concat(manifest.Gateway?.Ports ?? []).Select(ManagedPort.Parse).Concat(otherPorts).Contains(rule.Port))
            return "it has a port of the application itself.";
        return rule.Network is null && !manifest.HostPorts.Contains(rule.Port.ToString())
            ? "it is not among the release's hostPorts."
            : null;
    }

    /// <summary>Why a release cannot have the CPU limit; null if it can.</summary>
    public ReleaseFault? FindCpuFault(ReleaseManifest manifest) =>
        ProcessFields.Find(manifest with { Cpus = Cpus }).FirstOrDefault();
}

/// <summary>Renews a shadow's lease: <c>PUT /v1/shadows/{application}/lease</c>.</summary>
/// <param name="Id">The shadow's id.</param>
/// <param name="Allowed">The last phase that a cluster's member may begin.</param>
public sealed record ShadowLease(string Id, ShadowPhase Allowed);

using VersionManager.Contracts.Shadows;
using VersionManager.Fleet.Comparisons;

namespace VersionManager.Fleet.Rollouts;

/// <summary>The temporary shadow that a rollout runs before the version gets a client.</summary>
/// <param name="Request">Its limits and what it may connect to. Each attempt gets its own id.</param>
/// <param name="Comparison">How its responses are compared; null if it only rehearses the migration.</param>
internal sealed record ShadowPlan(ShadowRequest Request, ComparisonOptions? Comparison)
{
    public const string ComparisonGate = "Comparison";

    /// <summary>Whether the release is clustered.</summary>
    public bool IsCluster { get; init; }

    /// <summary>The name of its gate.</summary>
    internal string Gate => Comparison is null ? "Rehearsal" : ComparisonGate;

    /// <summary>The parameter that asked for it.</summary>
    internal string Parameter => Comparison is null ? "-Rehearse" : "-Compare";
}

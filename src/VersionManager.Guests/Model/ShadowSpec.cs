using VersionManager.Contracts.Shadows;

namespace VersionManager.Guests.Model;

/// <summary>What makes a guest a shadow. Its memory and CPU limits are in its manifest.</summary>
/// <param name="AllowOutbound">What it may connect to, as <see cref="OutboundRule"/> writes it.</param>
public sealed record ShadowSpec(IReadOnlyList<string> AllowOutbound)
{
    /// <summary>A shadow's <c>oom_score_adj</c>: the kernel kills it before any other process.</summary>
    internal const int OomScore = 1000;

    /// <summary>A shadow's CPU and I/O weights, in percent of the default.</summary>
    internal const int WeightPercent = 10;

    internal OutboundRule[] ParseRules() => [.. AllowOutbound.Select(OutboundRule.Parse)];
}

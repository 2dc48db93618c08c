namespace VersionManager.Contracts.Comparisons;

/// <summary>Starts a new comparison with a shadow: <c>PUT /v1/comparisons/{application}</c>. It clears the request counts and
/// differences, but not what the gateway knows about missed writes and noise.</summary>
/// <param name="Ignore">The ignore rules; null for none.</param>
public sealed record ComparisonRules(IReadOnlyList<string>? Ignore);

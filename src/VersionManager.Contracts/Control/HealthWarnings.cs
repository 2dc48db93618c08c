namespace VersionManager.Contracts.Control;

/// <summary>The response to <c>GET /v1/health</c> of a node that serves, but whose network needs attention.</summary>
/// <param name="Warnings">What drops traffic or moves it to a slower path, and what to do about it.</param>
public sealed record HealthWarnings(IReadOnlyList<string> Warnings);

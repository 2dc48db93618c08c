namespace VersionManager.Contracts.Control;

/// <summary>Makes a gateway serve reads by majority (docs/reference/gateway-fan-out.md).</summary>
/// <param name="Ignore">The ignore rules for fields that may differ.</param>
public sealed record VotingSettings(IReadOnlyList<string> Ignore);

/// <summary>The votes of a gateway since it started.</summary>
/// <param name="Majorities">Reads on which a majority agreed.</param>
/// <param name="Splits">Reads on which versions disagreed without a majority.</param>
/// <param name="Skipped">Reads that were served without a vote.</param>
/// <param name="Dissents">The confirmed disagreements of each version.</param>
public sealed record VotingUsage(long Majorities, long Splits, long Skipped, IReadOnlyList<Dissent> Dissents);

/// <summary>How often a version disagreed, and where it last did. It has no values, which could be credentials.</summary>
/// <param name="Version">The dissenter; null for reads without a majority.</param>
/// <param name="Count">The number of such reads.</param>
/// <param name="Route">The method, and the path with placeholders for ids.</param>
/// <param name="Field">The first field that differed.</param>
/// <param name="Time">When it last happened.</param>
public sealed record Dissent(Version? Version, long Count, string Route, string Field, DateTimeOffset Time);

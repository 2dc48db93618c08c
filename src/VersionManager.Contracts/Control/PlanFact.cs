namespace VersionManager.Contracts.Control;

/// <summary>One line of a cutover's plan.</summary>
/// <param name="Topic"><c>copy</c>, <c>pause</c>, <c>clients</c> or <c>rollback</c>.</param>
/// <param name="Text">A sentence.</param>
public sealed record PlanFact(string Topic, string Text);

namespace VersionManager.Contracts.Findings;

/// <summary>Lets a decision be written as a list of its rules.</summary>
public static class RuleExtensions
{
    /// <summary>The rule's finding if it applies, and otherwise none.</summary>
    public static Finding[] When(this Rule rule, bool applies, params ReadOnlySpan<object?> values) =>
        applies ? [rule.Of(values)] : [];

    /// <summary>One finding for each name.</summary>
    public static IEnumerable<Finding> OfEach(this Rule rule, IEnumerable<string> names) => names.Select(name => rule.Of(name));

    /// <summary>The messages of the findings with this severity.</summary>
    public static string[] Texts(this IEnumerable<Finding> findings, Severity severity) =>
        [.. from finding in findings where finding.Severity == severity select finding.ToString()];
}

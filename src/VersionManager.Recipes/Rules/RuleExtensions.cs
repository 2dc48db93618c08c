namespace VersionManager.Recipes.Rules;

/// <summary>Lets a decision be written as a list of its rules.</summary>
internal static class RuleExtensions
{
    public static Finding[] When(this Rule rule, bool applies, params ReadOnlySpan<object?> values) =>
        applies ? [rule.Of(values)] : [];

    public static IEnumerable<Finding> OfEach(this Rule rule, IEnumerable<string> names) => names.Select(name => rule.Of(name));
}

using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>Names objects in messages.</summary>
internal static class Names
{
    public static string List(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(10)) + (names.Count > 10 ? $" and {names.Count - 10} more" : "");

    /// <summary>A finding if there are names. They are the rule's last value.</summary>
    public static Finding[] IfAny(this Rule rule, IEnumerable<string> names, params object?[] before) =>
        names.ToList() is [_, ..] found ? [rule.Of([.. before, List(found)])] : [];
}

using System.Text.RegularExpressions;

namespace VersionManager.Fleet;

/// <summary>Lists and sorts the names of nodes.</summary>
internal static partial class NodeNames
{
    public const int InMessages = 12;

    /// <summary>A list for a message, which is shortened if it is long.</summary>
    public static string Of(IEnumerable<object> nodes, int max = InMessages)
    {
        object[] all = [.. nodes];
        return string.Join(", ", all.Take(max)) + (all.Length > max ? $" and {all.Length - max} more" : "");
    }

    /// <summary>Sorts by name as people count, ignoring case: n2 comes before n10.</summary>
    public static IEnumerable<T> SortedBy<T>(this IEnumerable<T> items, Func<T, string> name) =>
        items
            .OrderBy(
                item => Number().Replace(name(item), number => number.Value.PadLeft(20, '0')),
                StringComparer.OrdinalIgnoreCase
            )
            .ThenBy(name, StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();
}

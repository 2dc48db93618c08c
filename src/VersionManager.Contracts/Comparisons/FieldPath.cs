using System.IO.Enumeration;

namespace VersionManager.Contracts.Comparisons;

/// <summary>The path of a JSON field, or a pattern for such paths, in a subset of JSONPath.</summary>
public sealed class FieldPath
{
    /// <summary>The step to any item of an array.</summary>
    public const string Item = "[*]";

    private readonly List<(string Name, bool AtAnyDepth)> _steps = [];

    private FieldPath() { }

    /// <summary>The step to a property: <c>.name</c>, or <c>['name']</c> if the name has punctuation.</summary>
    public static string Property(string name) =>
        name.Length > 0 && name.All(IsPlain) ? "." + name : $"['{name.Replace('\'', '?')}']";

    internal static FieldPath? TryParse(string text) =>
        text.StartsWith('$') && Read(text, out FieldPath path) is null ? path : null;

    internal static FieldPath Parse(string text) =>
        Read(text, out FieldPath path) is { } error ? throw new FormatException(error) : path;

    /// <summary>Whether this pattern matches a field or one of its ancestors.</summary>
    internal bool Covers(FieldPath field)
    {
        IEnumerable<int> depths = [0];
        foreach ((string name, bool atAnyDepth) in _steps)
        {
            if (atAnyDepth)
                depths = Enumerable.Range(depths.Min(), field._steps.Count - depths.Min());
            depths = [.. depths.Where(depth => field.HasStep(depth, name)).Select(depth => depth + 1)];
            if (!depths.Any())
                return false;
        }
        return true;
    }

    private bool HasStep(int depth, string pattern) =>
        depth < _steps.Count
        && (_steps[depth].Name == pattern || FileSystemName.MatchesSimpleExpression(pattern, _steps[depth].Name, false));

    private static bool IsPlain(char c) => c is not ('.' or '[' or ']' or '\'' or '"' or ',' or '/') && !char.IsWhiteSpace(c);

    /// <returns>What is wrong; null if nothing is.</returns>
    private static string? Read(string text, out FieldPath path)
    {
        path = new FieldPath();
        for (int at = 1; at < text.Length; )
        {
            int dots = text.AsSpan(at) switch
            {
                ['.', '.', ..] => 2,
                ['.', ..] => 1,
                _ => 0,
            };
            at += dots;
            ReadOnlySpan<char> rest = text.AsSpan(at);
            int length = 0;
            string name;
            if (rest.StartsWith(Item))
                (name, length) = (Item, Item.Length);
            else if (rest.StartsWith("['") && rest[2..].IndexOf("']") is >= 0 and int end)
                (name, length) = (rest.Slice(2, end).ToString(), end + 4);
            else if (rest is ['[', ..])
                return "brackets hold * for the items of an array, or a name in single quotes";
            else
            {
                while (length < rest.Length && IsPlain(rest[length]))
                    length++;
                if (dots == 0 || length == 0)
                    return $"expected a path such as $.items[*].tax, but found {(rest.IsEmpty ? "its end" : $"'{rest}'")}";
                name = rest[..length].ToString();
            }
            path._steps.Add((name, dots == 2));
            at += length;
        }
        return null;
    }
}

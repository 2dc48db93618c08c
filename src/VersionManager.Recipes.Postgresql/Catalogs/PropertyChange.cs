using System.Text.RegularExpressions;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>A property that has another value in the copy. The values are raw text.</summary>
internal sealed partial record PropertyChange(string Name, string Source, string Copy)
{
    private const int LongestValue = 60;

    /// <summary>Empty if the entries differ only in users' text, which can hold a password.</summary>
    public static List<PropertyChange> Find(CatalogEntry source, CatalogEntry copy)
    {
        (string[] originals, string[] copies) = (Fields(source), Fields(copy));
        string[] names = source.PropertyNames.Split(';')[0].Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        IEnumerable<PropertyChange> properties = source.Properties.StartsWith('{')
            ? OfList(originals, copies)
            : originals.Zip(copies).Select((pair, at) => Of(names.ElementAtOrDefault(at) ?? "a property", pair));
        return
        [
            .. properties
                .Append(new("extension", source.Extension.Name, copy.Extension.Name))
                .Where(each => each.Source != each.Copy),
        ];
    }

    public override string ToString() => $"{Name} is {Show(Source)}, but {Show(Copy)} in the copy";

    private static PropertyChange Of(string name, (string Source, string Copy) values) => new(name, values.Source, values.Copy);

    // Only the first, because one added column shifts all others.
    private static IEnumerable<PropertyChange> OfList(string[] originals, string[] copies) =>
        originals
            .Append("")
            .Zip(copies.Append(""))
            .Select((pair, at) => Of($"item {at + 1}", pair))
            .Where(each => each.Source != each.Copy)
            .Take(1);

    private static string Show(string raw) =>
        raw == "" ? "none" : $"'{RawText.Decode(raw.Length > LongestValue ? $"{raw[..LongestValue]}..." : raw)}'";

    // Servers differ in which names they quote and qualify.
    private static string[] Fields(CatalogEntry entry) =>
        [.. Field().Matches(entry.Properties).Select(match => Spelling().Replace(match.Groups[1].Value, ""))];

    [GeneratedRegex("""\G[({,]("(?:[^"\\]|\\.|"")*"|[^,"]*)(?=,|[)}]\z)""", RegexOptions.Singleline)]
    private static partial Regex Field();

    [GeneratedRegex("""["\\]|pg_catalog\.""")]
    private static partial Regex Spelling();
}

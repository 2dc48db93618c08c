using System.Text;
using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Verifications;

/// <summary>Reads the <c>verification</c> object in a hook's output (docs/reference/cutover-hooks.md).</summary>
internal static class VerificationOutput
{
    // The five records of a cutover must fit into one traffic message, even if JSON escapes every character.
    public const int LongestList = 42;
    public const int LongestText = 210;

    private const string Name = "verification";
    private const string Ellipsis = "...";

    /// <summary>The last report; null if there is none. A field of the wrong type never hides a difference.</summary>
    public static VerificationInfo? Read(string output, string member, string phase, DateTimeOffset time)
    {
        foreach (string line in Enumerable.Reverse(output.Split('\n', StringSplitOptions.TrimEntries)))
        {
            if (!line.StartsWith('{') || !line.Contains($"\"{Name}\"", StringComparison.Ordinal))
                continue;
            using JsonDocument? document = Parse(line);
            if (document is null || Field(document.RootElement, Name) is not { ValueKind: JsonValueKind.Object } report)
                continue;
            return Bound(
                new VerificationInfo(
                    member,
                    phase,
                    time,
                    Text(Field(report, "method")),
                    (long)Number(Field(report, "objects")),
                    (long)Number(Field(report, "items")),
                    (long)Number(Field(report, "bytes")),
                    Number(Field(report, "coverage")),
                    List(Field(report, "differences")),
                    List(Field(report, "repaired")),
                    List(Field(report, "notCompared"))
                )
            );
        }
        return null;
    }

    /// <summary>Makes a record of a hook or a peer safe to store, send and show.</summary>
    public static VerificationInfo Bound(VerificationInfo record) =>
        new(
            Shorten(record.Member),
            Shorten(record.Phase),
            record.Time,
            Shorten(record.Method),
            Math.Max(record.Objects, 0),
            Math.Max(record.Items, 0),
            Math.Max(record.Bytes, 0),
            record.Coverage is >= 0 and <= 1 ? record.Coverage : 0,
            Shorten(record.Differences),
            Shorten(record.Repaired),
            Shorten(record.NotCompared)
        );

    private static JsonDocument? Parse(string line)
    {
        try
        {
            return JsonDocument.Parse(Encoding.UTF8.GetBytes(line));
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonElement Field(JsonElement owner, string name)
    {
        try
        {
            return owner.TryGetProperty(name, out JsonElement value) ? value : default;
        }
        catch (InvalidOperationException)
        {
            // Another name has half of a surrogate pair.
            return default;
        }
    }

    private static double Number(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out double number) ? number : 0;

    private static string[] List(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray().Select(Text)]
        : Text(value) is { Length: > 0 } only ? [only]
        : [];

    private static string Text(JsonElement value)
    {
        try
        {
            return value.ValueKind == JsonValueKind.Undefined ? "" : value.GetString() ?? "";
        }
        catch (InvalidOperationException)
        {
            // It is no string, or was cut within a surrogate pair.
            return value.GetRawText();
        }
    }

    private static string[] Shorten(IReadOnlyList<string> entries) =>
        entries.Count <= LongestList
            ? [.. entries.Select(Shorten)]
            : [.. entries.Take(LongestList - 1).Select(Shorten), $"{entries.Count - LongestList + 1} more"];

    private static string Shorten(string text)
    {
        string printable = PrintableText.Of(text);
        if (printable.Length <= LongestText)
            return printable;
        int length = LongestText - Ellipsis.Length;
        return printable[..(char.IsHighSurrogate(printable[length - 1]) ? length - 1 : length)] + Ellipsis;
    }
}

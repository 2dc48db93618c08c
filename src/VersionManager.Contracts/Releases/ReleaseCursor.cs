using System.Globalization;
using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads typed values from one JSON object and collects every type error, instead of stopping at the first.</summary>
/// <param name="members">The object's members.</param>
/// <param name="faults">The faults of the whole document.</param>
/// <param name="prefix">The object's path with a final dot, such as <c>files[0].</c>; empty for the document.</param>
internal sealed class ReleaseCursor(Dictionary<string, JsonElement> members, List<ReleaseFault> faults, string prefix = "")
{
    public int FaultCount => faults.Count;

    /// <summary>A member without any check; undefined if it is absent.</summary>
    public JsonElement this[string name] => members.GetValueOrDefault(name);

    public void Check(string name, string? message)
    {
        if (message is not null)
            faults.Add(new ReleaseFault(prefix + name, message));
    }

    public void Wrong(string name, JsonElement element, string wanted) => Check(name, $"is {Kind(element)}. Write {wanted}.");

    /// <summary>Enters an object; refuses members that are not <paramref name="known"/> and duplicates.</summary>
    public ReleaseCursor? Object(string name, JsonElement element, string[]? known)
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            if (name.Length == 0)
                Check("", $"The document is {Kind(element)}. Write one JSON object.");
            else
                Wrong(name, element, "an object");
            return null;
        }
        var found = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        var inner = new ReleaseCursor(found, faults, name.Length == 0 ? "" : $"{prefix}{name}.");
        foreach (JsonProperty member in element.EnumerateObject())
        {
            if (known is not null && !known.Contains(member.Name))
                inner.Check(member.Name, "is not a field of the format. " + NearestName.Hint(member.Name, known));
            else if (!found.TryAdd(member.Name, member.Value))
                inner.Check(member.Name, "is there twice. Write it once.");
        }
        return inner;
    }

    public ReleaseCursor? Section(string name, string[]? known) =>
        members.TryGetValue(name, out JsonElement element) ? Object(name, element, known) : null;

    public void Require(params string[] names)
    {
        foreach (string name in names.Where(name => !members.ContainsKey(name)))
            Check(name, "is missing. Write it: docs/reference/release-format.md says how.");
    }

    public string? String(string name) =>
        Find(name, "a string in double quotes", value => value.ValueKind == JsonValueKind.String)?.GetString();

    public long? Integer(string name) =>
        Find(name, "a whole number with no quotes", value => value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out _))
            ?.GetInt64();

    public int? ClampedInteger(string name) => Integer(name) is { } value ? int.CreateSaturating(value) : null;

    public double? Number(string name) =>
        Find(
            name,
            "a number with no quotes, such as 1.5",
            value => value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out _)
        )
            ?.GetDouble();

    public bool? Flag(string name) =>
        Find(name, "true or false with no quotes", value => value.ValueKind is JsonValueKind.True or JsonValueKind.False)
            ?.GetBoolean();

    public IEnumerable<JsonElement>? List(string name, string wanted) =>
        Find(name, wanted, value => value.ValueKind == JsonValueKind.Array)?.EnumerateArray();

    public Version? Version(string name)
    {
        if (String(name) is not { } text)
            return null;
        Check(name, ReleaseRules.Version(text, out Version? version));
        return version;
    }

    public string[]? Strings(string name)
    {
        if (List(name, "a list of strings, such as [\"one\", \"two\"]") is not { } items)
            return null;
        var values = new List<string>();
        foreach ((int index, JsonElement item) in items.Select((item, index) => (index, item)))
        {
            if (item.ValueKind == JsonValueKind.String)
                values.Add(item.GetString()!);
            else
                Wrong($"{name}[{index}]", item, "a string in double quotes");
        }
        return [.. values];
    }

    /// <summary>All members, each of which must be a string.</summary>
    public Dictionary<string, string> Map() =>
        members.Keys.ToDictionary(name => name, name => String(name) ?? "", StringComparer.Ordinal);

    public DateTimeOffset? Instant(string name)
    {
        if (String(name) is not { } text)
            return null;
        if (
            text.Length >= 20
            && text[10] == 'T'
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset instant)
            && (text[text.Length - 1] == 'Z' || text[text.Length - 6] is '+' or '-')
        )
            return instant;
        Check(
            name,
            $"'{text}' is not an instant. Write date, time and zone as RFC 3339 has them, such as \"2031-01-31T12:00:00Z\"."
        );
        return null;
    }

    private JsonElement? Find(string name, string wanted, Func<JsonElement, bool> fits)
    {
        if (!members.TryGetValue(name, out JsonElement element))
            return null;
        if (fits(element))
            return element;
        Wrong(name, element, wanted);
        return null;
    }

    private static string Kind(JsonElement element) =>
        element.ValueKind switch
        {
            JsonValueKind.Null => "null",
            JsonValueKind.Object => "an object",
            JsonValueKind.Array => "a list",
            JsonValueKind.String => "a string",
            JsonValueKind.Number => "a number",
            _ => "true or false",
        };
}

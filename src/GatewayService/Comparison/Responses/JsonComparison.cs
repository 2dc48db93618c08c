using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.JsonDiffPatch;
using System.Text.Json.JsonDiffPatch.Diffs;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Comparisons;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Finds the fields in which two JSON documents differ.</summary>
/// <remarks>
/// The diff library never sees a deletion or arrays of unequal length. It encodes a deletion by reflection, which Native AOT
/// lacks, and needs quadratic memory to match arrays. <see cref="Align"/> reports and removes both first.
/// </remarks>
internal sealed class JsonComparison(ResponseComparison result)
{
    private const int MaxValues = 20_000;
    private const int MaxNameLength = 64;

    // The library marks its own arrays with this property, and fails on documents that have it.
    private const string ReservedName = "_t";
    private const string EscapedName = "_t\0";

    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonDiffOptions ByPosition = new()
    {
        ArrayItemMatcher = (ref ArrayItemMatchContext item) => item.LeftPosition == item.RightPosition,
        ArrayObjectItemMatchByPosition = true,
        ValueComparer = EqualityComparer<JsonValue>.Create((left, right) => JsonNode.DeepEquals(left, right), _ => 0),
    };

    /// <returns>False unless both bodies are JSON objects or arrays of a bounded size.</returns>
    public static bool TryRun(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, ResponseComparison result)
    {
        try
        {
            if (Parse(left) is not { } a || Parse(right) is not { } b)
                return false;
            var comparison = new JsonComparison(result);
            comparison.PairCreatedIds(a, b);
            comparison.Align("$", a, b);
            if (a.Diff(b, ByPosition) is { } delta)
                comparison.Report("$", new JsonDiffDelta(delta));
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            // Malformed, or with a string or a number that .NET cannot represent.
            return false;
        }
    }

    private static JsonNode? Parse(ReadOnlySpan<byte> body)
    {
        if (body.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
            return null;
        var reader = new Utf8JsonReader(body);
        for (int values = 0; reader.Read(); )
        {
            bool isValue =
                reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray);
            if (isValue && ++values > MaxValues)
                return null;
        }
        return JsonNode.Parse(body, documentOptions: Strict);
    }

    private static string Child(string path, string name) =>
        path
        + (
            name == EscapedName ? "." + ReservedName
            : name.Length > MaxNameLength || IdShapes.IsIdentifier(name) ? ".*"
            : FieldPath.Property(name)
        );

    private static string Text(JsonNode? node) => node?.ToJsonString(Readable) ?? "null";

    private static string? IdOf(JsonNode? item) => item is JsonObject fields ? Scalar(fields["id"]) : null;

    private static string? Scalar(JsonNode? node) =>
        node?.GetValueKind() is JsonValueKind.String or JsonValueKind.Number ? node.ToString() : null;

    private void PairCreatedIds(JsonNode left, JsonNode right)
    {
        if (result.Values.IsCreation && IdOf(left) is { } here && IdOf(right) is { } there)
            result.Values.PairCreated(here, there);
    }

    private void Align(string path, JsonNode? left, JsonNode? right)
    {
        if (left is JsonObject leftFields && right is JsonObject rightFields)
            AlignObjects(path, leftFields, rightFields);
        else if (left is JsonArray leftItems && right is JsonArray rightItems)
            AlignArrays(path + FieldPath.Item, leftItems, rightItems);
    }

    private void AlignObjects(string path, JsonObject left, JsonObject right)
    {
        Rename(left, ReservedName, EscapedName);
        Rename(right, ReservedName, EscapedName);
        // From the end, where a removal is cheap.
        for (int index = left.Count - 1; index >= 0; index--)
        {
            (string name, JsonNode? value) = left.GetAt(index);
            if (!right.ContainsKey(name) && result.Values.Counterpart(name) is { } renamed && !left.ContainsKey(renamed))
                Rename(right, renamed, name);
            if (!right.TryGetPropertyValue(name, out JsonNode? other))
            {
                result.Add(Child(path, name), Text(value), null);
                left.RemoveAt(index);
            }
            else if (value is JsonObject or JsonArray)
                Align(Child(path, name), value, other);
        }
    }

    private static void Rename(JsonObject fields, string from, string to)
    {
        if (!fields.TryGetPropertyValue(from, out JsonNode? value))
            return;
        fields.SetAt(fields.IndexOf(from), null);
        fields.SetAt(fields.IndexOf(from), to, value);
    }

    private void AlignArrays(string path, JsonArray left, JsonArray right)
    {
        MatchGeneratedItems(left, right);
        int common = Math.Min(left.Count, right.Count);
        if (left.Count != right.Count)
            result.Add(path, $"{left.Count} items", $"{right.Count} items");
        left.RemoveRange(common, left.Count - common);
        right.RemoveRange(common, right.Count - common);
        for (int index = 0; index < common; index++)
            Align(path, left[index], right[index]);
    }

    /// <summary>Moves items with generated ids to the same positions. Their order may depend on those ids.</summary>
    private void MatchGeneratedItems(JsonArray left, JsonArray right)
    {
        string?[] wanted =
        [
            .. left.Take(right.Count).Select(item => IdOf(item) is { } id ? result.Values.Counterpart(id) : null),
        ];
        if (wanted.All(id => id is null))
            return;
        JsonNode?[] items = [.. right];
        var positions = new Dictionary<string, int>();
        for (int index = 0; index < items.Length; index++)
            positions[IdOf(items[index]) ?? ""] = index;
        for (int index = 0; index < wanted.Length; index++)
        {
            // A sequential id may belong to another collection, so items that already agree stay.
            if (
                wanted[index] is not { } id
                || JsonNode.DeepEquals(left[index], items[index])
                || !positions.Remove(id, out int found)
            )
                continue;
            (items[index], items[found]) = (items[found], items[index]);
            if (found != index)
                positions[IdOf(items[found]) ?? ""] = found;
        }
        right.Clear();
        foreach (JsonNode? item in items)
            right.Add(item);
    }

    private void Report(string path, JsonDiffDelta delta)
    {
        switch (delta.Kind)
        {
            case DeltaKind.Object:
                foreach ((string name, JsonNode? change) in delta.Document!.AsObject())
                    Report(Child(path, name), new JsonDiffDelta(change!));
                break;
            case DeltaKind.Array:
                foreach (JsonDiffDelta.ArrayChangeEntry change in delta.GetArrayChangeEnumerable())
                    Report(path + FieldPath.Item, change.Diff);
                break;
            case DeltaKind.Added:
                result.Add(path, null, Text(delta.GetAdded()));
                break;
            default:
                ReportChange(path, delta.GetOldValue(), delta.GetNewValue());
                break;
        }
    }

    private void ReportChange(string path, JsonNode? left, JsonNode? right)
    {
        string? reason = null;
        if (Scalar(left) is { } a && Scalar(right) is { } b && left!.GetValueKind() == right!.GetValueKind())
        {
            bool namesId = path.EndsWith("id", StringComparison.OrdinalIgnoreCase);
            reason =
                namesId && result.Values.AreCreatedTogether(a, b) ? ValueEquivalence.GeneratedId
                : left.GetValueKind() == JsonValueKind.String ? result.Values.Explain(a, b)
                : result.Values.ExplainNumbers(a, b);
            if (reason == ValueEquivalence.GeneratedId && a.Length >= IdShapes.MinLength && IdShapes.CsrfName.IsMatch(path))
                result.Values.PairCredential(a, b);
        }
        if (reason is null)
            result.Add(path, Text(left), Text(right));
        else
            result.Tolerate(path, reason);
    }
}

using System.Text.Json;

namespace VersionManager.Contracts;

/// <summary>Finds the lines of some fields in one pass over a JSON document, for error messages.</summary>
public sealed class JsonFieldLines
{
    // Bounds the work for a document with huge names.
    private const int MaximalPathLength = 256;

    private readonly Dictionary<string, int?> _lines = new(StringComparer.Ordinal);
    private readonly ReadOnlyMemory<byte> _json;
    private int _line = 1;
    private int _counted;

    /// <summary>Locates the fields.</summary>
    /// <param name="json">A document in which <see cref="JsonSyntax"/> finds no error.</param>
    /// <param name="fields">Paths such as <c>files[3].size</c>.</param>
    public JsonFieldLines(ReadOnlyMemory<byte> json, IEnumerable<string> fields)
    {
        _json = json;
        foreach (string path in fields.SelectMany(SelfAndParents))
            _lines[path] = null;
        var reader = new Utf8JsonReader(json.Span);
        reader.Read();
        VisitChildren(ref reader, "");
    }

    /// <summary>The line of the field's last occurrence, or of its parent if it is missing; null if it has no parent.</summary>
    public int? Of(string field) =>
        SelfAndParents(field).Select(path => _lines.GetValueOrDefault(path)).FirstOrDefault(line => line is not null);

    private static IEnumerable<string> SelfAndParents(string field)
    {
        for (int end = Math.Min(field.Length, MaximalPathLength); end > 0; end = field.AsSpan(0, end).LastIndexOfAny('.', '['))
            yield return field[..end];
    }

    private void VisitChildren(ref Utf8JsonReader reader, string parent)
    {
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
            return;
        string prefix = parent.Length == 0 ? "" : parent + ".";
        for (int index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            bool isNamed = reader.TokenType == JsonTokenType.PropertyName;
            string path = isNamed ? prefix + reader.GetString() : $"{parent}[{index}]";
            if (!_lines.ContainsKey(path))
            {
                reader.Skip();
                continue;
            }
            _lines[path] = AdvanceTo((int)reader.TokenStartIndex);
            if (isNamed)
                reader.Read();
            VisitChildren(ref reader, path);
        }
    }

    private int AdvanceTo(int offset)
    {
        _line += _json.Span[_counted..offset].Count((byte)'\n');
        _counted = offset;
        return _line;
    }
}

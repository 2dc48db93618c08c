using System.IO.Enumeration;

namespace VersionManager.Contracts.Comparisons;

/// <summary>
/// Names fields whose differences do not count: <c>[[METHOD] /PATH] FIELD</c> (docs/reference/comparison-rules.md).
/// </summary>
public sealed class IgnoreRule
{
    /// <summary>The most rules of one comparison.</summary>
    public const int MaxCount = 200;

    private const int MaxLength = 500;
    private const string HeaderPrefix = "header:";
    private const string PlacePrefix = "body:";

    private readonly string? _method;
    private readonly string? _path;
    private readonly string _field;
    private readonly FieldPath? _json;

    private IgnoreRule(string? method, string? path, string field, FieldPath? json) =>
        (_method, _path, _field, _json) = (method, path, field, json);

    /// <summary>Parses a rule.</summary>
    /// <exception cref="FormatException">The rule is malformed. The message quotes it and says why.</exception>
    public static IgnoreRule Parse(string? text)
    {
        if (text?.Length > MaxLength || text?.Any(char.IsControl) == true)
            throw new FormatException($"An ignore rule must be one line of at most {MaxLength} characters.");
        try
        {
            return Read(text?.Trim() ?? "");
        }
        catch (FormatException e)
        {
            throw new FormatException($"The ignore rule '{text}' is invalid: {e.Message}.", e);
        }
    }

    /// <summary>Parses the rules of a comparison.</summary>
    /// <exception cref="FormatException">A rule is malformed, or there are more than <see cref="MaxCount"/>.</exception>
    public static IReadOnlyList<IgnoreRule> ParseAll(IReadOnlyList<string>? rules) =>
        rules?.Count > MaxCount
            ? throw new FormatException($"A comparison takes at most {MaxCount} ignore rules.")
            : [.. (rules ?? []).Select(Parse)];

    /// <summary>Whether the rule applies to requests with this method and path. The path may have placeholders.</summary>
    public bool AppliesTo(string method, string path) =>
        (_method is null or "*" || _method == method)
        && (_path is null || FileSystemName.MatchesSimpleExpression(_path, path, ignoreCase: false));

    /// <summary>Whether the rule covers a field, as <see cref="ResponseDifference.Field"/> names it.</summary>
    public bool Covers(string field) =>
        _json is not null ? FieldPath.TryParse(field) is { } path && _json.Covers(path)
        : _field == "body" ? field is "body" or ['$', ..] || IsPlace(field)
        : IsPlace(_field) ? IsPlace(field) && FileSystemName.MatchesSimpleExpression($"*{Steps(_field)}*", Steps(field))
        : FileSystemName.MatchesSimpleExpression(_field, field, ignoreCase: true);

    /// <summary>The rule in a form that <see cref="Parse"/> reads.</summary>
    public override string ToString() => string.Join(' ', new[] { _method, _path, _field }.OfType<string>());

    private static bool IsPlace(string field) => field.StartsWith(PlacePrefix, StringComparison.Ordinal);

    // [*] names a missing element. As a wildcard, it would also match the content of the others.
    private static string Steps(string place) =>
        $"/{place[PlacePrefix.Length..].Replace("[*]", "[]", StringComparison.Ordinal)}/";

    private static IgnoreRule Read(string rest)
    {
        string? method = null,
            path = null;
        if (Split(rest) is (var word, ['/', ..] tail) && (word == "*" || word.All(c => char.IsAsciiLetter(c) || c == '-')))
            (method, rest) = (word.ToUpperInvariant(), tail);
        if (rest.StartsWith('/'))
        {
            (path, rest) = Split(rest);
            if (path.Contains('?'))
                throw new FormatException("a route has no query");
            path = string.Join('/', path.Split('/').Select(segment => segment is ['{', .., '}'] ? "{id}" : segment));
        }
        return new IgnoreRule(method, path, rest, ReadField(rest));
    }

    private static FieldPath? ReadField(string field)
    {
        if (field.Length == 0)
            throw new FormatException("it names no field; write * for all fields of a route");
        if (field is "*" or "status" or "body" or "response")
            return null;
        if (IsPlace(field))
        {
            return field[PlacePrefix.Length..].Split('/').All(step => step.Length > 0 && !step.Contains(' '))
                ? null
                : throw new FormatException("a place such as footer or main/p.price must follow 'body:'");
        }
        if (field.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase))
        {
            string name = field[HeaderPrefix.Length..];
            return name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '*')
                ? null
                : throw new FormatException("a header's name must follow 'header:'");
        }
        return FieldPath.Parse(field.StartsWith('$') ? field : "$.." + field);
    }

    private static (string Word, string Tail) Split(string text) =>
        text.IndexOf(' ') is >= 0 and int space ? (text[..space], text[space..].TrimStart()) : (text, "");
}

using System.IO.Enumeration;
using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Responses that an operator accepts: <c>[METHOD] /PATH [STATUS]</c>.</summary>
/// <param name="Method">The method; null for all.</param>
/// <param name="Path">The route's path, in which <c>*</c> matches any text.</param>
/// <param name="Status">A status or a class, such as <c>404</c> or <c>4xx</c>; null to ignore the route altogether.</param>
public sealed record StatusRule(string? Method, string Path, string? Status)
{
    private const int MaxLength = 300;

    /// <summary>Null if the text is not a rule.</summary>
    public static StatusRule? Parse(string? text)
    {
        if (text is not { Length: <= MaxLength } || text.Any(c => c is < ' ' or > '~' or '?' or '\\'))
            return null;
        string[] words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string? method = words.Length > 0 && words[0].All(char.IsAsciiLetter) ? words[0].ToUpperInvariant() : null;
        return words[(method is null ? 0 : 1)..] switch
        {
            [['/', ..] path] => new(method, path, null),
            [['/', ..] path, var status] when IsStatus(status) => new(method, path, status.ToLowerInvariant()),
            _ => null,
        };
    }

    /// <summary>Whether the rule accepts these responses.</summary>
    public bool Covers(RouteCount row) =>
        (Status is null || Status == Invariant($"{row.Status}") || Status == Invariant($"{row.Class}xx"))
        && row.Route.Split(' ', 2) is [var method, var path]
        && (Method ?? method) == method
        && FileSystemName.MatchesSimpleExpression(Path, path, ignoreCase: false);

    /// <inheritdoc/>
    public override string ToString() => $"{Method} {Path} {Status}".Trim();

    private static bool IsStatus(string word) =>
        word is [>= '1' and <= '5', _, _] && (word.All(char.IsAsciiDigit) || word[1..] is "xx" or "XX");
}

using Microsoft.Net.Http.Headers;
using VersionManager.Contracts.Comparisons;
using VersionManager.GatewayService.Identifiers;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Compares the cookies that two responses set by their names and attributes, and pairs their values.</summary>
internal static class CookieComparison
{
    public const string Field = "header:Set-Cookie";

    // ASP.NET Core appends a hash of the application's folder, which each version has for itself.
    private const string Antiforgery = ".AspNetCore.Antiforgery.";

    public static void Run(ResponseSnapshot left, ResponseSnapshot right, ComparisonScope scope, ResponseComparison result)
    {
        List<string> ours = [.. left[HeaderNames.SetCookie].OfType<string>()],
            theirs = [.. right[HeaderNames.SetCookie].OfType<string>()];
        foreach (string cookie in ours)
        {
            if (theirs.Find(other => Name(other) == Name(cookie)) is { } other)
                Pair(cookie, other, result.Values);
        }
        if (!ours.Exists(IsAntiforgery) && theirs.Find(IsAntiforgery) is { } replacement)
        {
            foreach (string old in scope.Cookies.SelectMany(header => header!.Split(';')).Where(IsAntiforgery))
            {
                Pair(old, replacement, result.Values);
                theirs.Remove(replacement);
                result.Tolerate(Field, NoisyField.UnreadableCookie);
            }
        }
        result.CompareText(Field, Describe(ours), Describe(theirs));
        if (scope.IsVote && ours.Find(IsAntiforgery)?.Split('=')[0] != theirs.Find(IsAntiforgery)?.Split('=')[0])
            result.Add(Field, Describe(ours), Describe(theirs));
    }

    /// <summary>The name and value of a <c>Set-Cookie</c> header, as a client returns them.</summary>
    public static string Returned(string cookie) => cookie.Split(';')[0].Trim();

    private static void Pair(string left, string right, ValueEquivalence values)
    {
        values.PairCredential(Returned(left), Returned(right));
        // Scripts copy the value into a header, such as X-XSRF-TOKEN.
        if (IdShapes.CsrfName.IsMatch(Name(left)) && Value(left).Length >= IdShapes.MinLength)
            values.PairCredential(Value(left), Value(right));
    }

    private static bool IsAntiforgery(string cookie) => cookie.AsSpan().TrimStart().StartsWith(Antiforgery);

    private static string Name(string cookie) =>
        IsAntiforgery(cookie) ? Antiforgery + "*"
        : Returned(cookie).Split('=') is [var name, _, ..] ? name.Trim()
        : "";

    private static string Value(string cookie) => Uri.UnescapeDataString(Returned(cookie).Split('=', 2)[^1]);

    /// <summary>The names and attributes of the cookies in a fixed order, without values and expiry dates.</summary>
    private static string? Describe(List<string> cookies) =>
        cookies.Count == 0
            ? null
            : ResponseCopy.Printable(string.Join(", ", cookies.Select(Describe).Order(StringComparer.Ordinal)));

    private static string Describe(string cookie)
    {
        IEnumerable<string> attributes = cookie
            .Split(';', StringSplitOptions.TrimEntries)
            .Skip(1)
            .Where(attribute => attribute.Length > 0)
            .Select(attribute => attribute.ToLowerInvariant())
            .Select(attribute => attribute.StartsWith("expires=", StringComparison.Ordinal) ? "expires" : attribute);
        return string.Join("; ", [Name(cookie), .. attributes.Order(StringComparer.Ordinal)]);
    }
}

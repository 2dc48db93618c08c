using System.Buffers;

namespace VersionManager.GatewayService.Identifiers;

/// <summary>Groups requests by their method and path.</summary>
internal static class RouteName
{
    private const int MaxSegments = 12;
    private const int MaxSegmentLength = 40;

    private static readonly SearchValues<char> Letters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    /// <summary>The path with placeholders for ids: <c>/orders/{id}</c>.</summary>
    public static string Template(string path) =>
        string.Join('/', path.Split('/', MaxSegments).Select(segment => IsId(segment) ? "{id}" : segment));

    /// <summary>Whether a segment of a path is data.</summary>
    public static bool IsId(ReadOnlySpan<char> segment) =>
        segment.Length > MaxSegmentLength
        || segment.ContainsAny('%', ';', '=')
        || IdShapes.IsIdentifier(segment)
        || (
            segment is not ['v' or 'V', >= '0' and <= '9', ..]
            && segment.Length > 0
            && char.IsAsciiDigit(segment[^1])
            && !IsName(segment)
        );

    // Such as oauth2 or s3, as opposed to item-7 or a1b2.
    private static bool IsName(ReadOnlySpan<char> segment) => !segment[..^1].ContainsAnyExcept(Letters);
}

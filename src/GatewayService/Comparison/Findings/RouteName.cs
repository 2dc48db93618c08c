using VersionManager.GatewayService.Comparison.Responses;

namespace VersionManager.GatewayService.Comparison.Findings;

/// <summary>Groups requests by their method and path.</summary>
internal static class RouteName
{
    private const int MaxSegments = 12;
    private const int MaxSegmentLength = 40;

    /// <summary>The path with placeholders for ids: <c>/orders/{id}</c>.</summary>
    public static string Template(string path) =>
        string.Join('/', path.Split('/', MaxSegments).Select(segment => IsId(segment) ? "{id}" : segment));

    private static bool IsId(string segment) =>
        segment.Length > MaxSegmentLength
        || segment.AsSpan().ContainsAny('%', ';', '=')
        || IdShapes.IsIdentifier(segment)
        || (
            segment is not ['v' or 'V', >= '0' and <= '9', ..]
            && segment.Length > 0
            && char.IsAsciiDigit(segment[^1])
            && !IsName(segment)
        );

    // Such as oauth2 or s3, as opposed to item-7 or a1b2.
    private static bool IsName(string segment) => segment[..^1].All(char.IsAsciiLetter);
}

using VersionManager.GatewayService.Comparison.Findings;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Credentials;

namespace VersionManager.Fuzzing;

/// <summary>Compares and quotes two pages, which a vertical bar separates.</summary>
internal static class Pages
{
    public static void Compare(byte[] input)
    {
        int bar = input.IndexOf((byte)'|');
        byte[] left = [.. "<p>"u8, .. input[..Math.Max(0, bar)]],
            right = [.. "<p>"u8, .. input[(bar + 1)..]];
        ResponseComparison result = ResponseComparison.Of(new(200, [], left), new(200, [], right), new(DateTimeOffset.UtcNow));
        Parsers.Check(left.SequenceEqual(right) || result.Differences.Count + result.Tolerated.Count > 0, "No change is lost.");
        var filter = new CredentialFilter("GET", "/", new KnownCredentials("/", [], [], Doubt.Mask));
        foreach (FieldDifference difference in result.Differences)
            Parsers.Check(filter.Describe(difference).Shadow is not { Length: > 202 }, "A quote is short.");
    }
}

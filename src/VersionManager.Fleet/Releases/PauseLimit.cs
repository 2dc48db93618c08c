using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Parses and formats the pause limit of a cutover.</summary>
internal static partial class PauseLimit
{
    /// <summary>Parses seconds (<c>1.5</c>), a number with a unit (<c>500ms</c>, <c>2s</c>, <c>5m</c>, <c>1h</c>) or
    /// <c>hh:mm:ss</c>.</summary>
    /// <returns>Whole milliseconds; null if the text is malformed or out of range.</returns>
    public static long? Parse(string text) =>
        Milliseconds(text.Trim()) is >= 1 and <= ReleaseMigration.LongestPauseMilliseconds and double value
            ? (long)Math.Round(value)
            : null;

    /// <summary>Formats milliseconds as <c>250 ms</c> or <c>10 s</c>.</summary>
    public static string Format(long milliseconds) =>
        milliseconds % 1000 == 0 ? $"{milliseconds / 1000} s" : $"{milliseconds} ms";

    private static double? Milliseconds(string text)
    {
        // TimeSpan.Parse would read "0:30" as 30 minutes.
        if (TimeSpan.TryParseExact(text, [@"h\:m\:s", @"h\:m\:s\.FFFFFFF"], CultureInfo.InvariantCulture, out TimeSpan time))
            return time.TotalMilliseconds;
        if (NumberWithUnit().Match(text) is not { Success: true } match)
            return null;
        int unit = match.Groups["unit"].Value.ToUpperInvariant() switch
        {
            "MS" => 1,
            "M" or "MIN" => 60_000,
            "H" => 3_600_000,
            _ => 1000,
        };
        return double.Parse(match.Groups["number"].Value, CultureInfo.InvariantCulture) * unit;
    }

    [GeneratedRegex(@"^(?<number>[0-9]+(\.[0-9]+)?) ?(?<unit>ms|s|m|min|h)?$", RegexOptions.IgnoreCase)]
    private static partial Regex NumberWithUnit();
}

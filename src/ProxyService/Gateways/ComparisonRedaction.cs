using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using VersionManager.Contracts.Comparisons;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Removes an application's secrets, which its gateway does not know, and control characters from a result.</summary>
internal static class ComparisonRedaction
{
    private const char Cut = '…';

    public static ComparisonInfo Apply(ComparisonInfo info, Redactor secrets)
    {
        return info with
        {
            OutOfSync = Clean(info.OutOfSync, secrets),
            Differences = [.. info.Differences.Select(CleanDifference)],
            Noise =
            [
                .. info.Noise.Select(noise =>
                    noise with
                    {
                        Route = Clean(noise.Route, secrets),
                        Field = Clean(noise.Field, secrets),
                    }
                ),
            ],
        };

        ResponseDifference CleanDifference(ResponseDifference difference) =>
            new(
                Clean(difference.Route, secrets),
                Clean(difference.Field, secrets),
                difference.Count,
                [.. difference.Examples.Select(CleanExample)]
            );

        DifferenceExample CleanExample(DifferenceExample example) =>
            new(Clean(example.Request, secrets), Clean(example.Active, secrets), Clean(example.Shadow, secrets));
    }

    [return: NotNullIfNotNull(nameof(text))]
    private static string? Clean(string? text, Redactor secrets)
    {
        if (text is null)
            return null;
        // The gateway may have cut a long value inside a secret, at either end.
        if (text is [Cut, .. var tail])
            text = Cut + secrets.RedactTail(tail);
        text = text is [.. var head, Cut]
            ? Encoding.UTF8.GetString(secrets.Redact(Encoding.UTF8.GetBytes(head), isFinal: false, out _)) + Cut
            : secrets.Redact(text);
        return string.Concat(secrets.RedactBesideMasks(text).Select(c => IsInvisible(c) ? $"\\u{(int)c:x4}" : c.ToString()));
    }

    private static bool IsInvisible(char c) =>
        char.GetUnicodeCategory(c)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}

using VersionManager.Contracts;

namespace VersionManager.ProxyService.Traffic;

/// <summary>Makes text from hooks and peers safe to store, log and show on a terminal.</summary>
internal static class PrintableText
{
    private const int MaximalLength = 2000;

    public static string Of(string text) => string.Concat(TerminalText.EscapeLine(text).EnumerateRunes().Take(MaximalLength));
}

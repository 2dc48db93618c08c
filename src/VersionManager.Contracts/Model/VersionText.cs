using System.Diagnostics.CodeAnalysis;

namespace VersionManager.Contracts;

/// <summary>Parses versions as people and Git tags write them: <c>1.2.3</c> or <c>v1.2.3</c>.</summary>
public static class VersionText
{
    /// <summary>The text without a leading <c>v</c> or <c>V</c>.</summary>
    public static string WithoutPrefix(string text) => text is ['v' or 'V', >= '0' and <= '9', ..] ? text[1..] : text;

    /// <summary>Parses two to four numbers with an optional prefix.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out Version? version) =>
        Version.TryParse(WithoutPrefix(text ?? ""), out version);
}

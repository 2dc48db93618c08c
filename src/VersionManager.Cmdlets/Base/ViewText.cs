using VersionManager.Contracts;

namespace VersionManager.Cmdlets;

/// <summary>For the module's views, whose scripts cannot name the types in its private load context.</summary>
public static class ViewText
{
    /// <summary>Makes control characters visible.</summary>
    public static string? Escape(string? text) => TerminalText.Escape(text);
}

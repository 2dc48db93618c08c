using System.Text.RegularExpressions;

namespace VersionManager.Fleet.Ssh;

/// <summary>Quotes text for a shell's command line.</summary>
internal static partial class ShellText
{
    /// <summary>Any text as one word, for every shell: inside quotes fish heeds backslashes, and csh exclamation marks.</summary>
    public static string Quote(string text) => "'" + Special().Replace(text, @"'\$0'") + "'";

    /// <summary>Quotes each word, and joins them with spaces.</summary>
    public static string Join(params IEnumerable<string> words) => string.Join(' ', words.Select(Quote));

    [GeneratedRegex(@"['\\!]")]
    private static partial Regex Special();
}

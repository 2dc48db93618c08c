using System.IO.Enumeration;

namespace VersionManager.Fleet.Ssh;

/// <summary>The patterns of ssh_config(5) and known_hosts: <c>*</c>, <c>?</c>, and the prefix <c>!</c> for "not".</summary>
internal static class SshHostPattern
{
    /// <summary>Whether <paramref name="host"/> matches one of <paramref name="patterns"/> and none of the negated
    /// ones.</summary>
    public static bool MatchesList(IReadOnlyList<string> patterns, string host) =>
        patterns.Any(pattern => !pattern.StartsWith('!') && Matches(pattern, host))
        && !patterns.Any(pattern => pattern.StartsWith('!') && Matches(pattern[1..], host));

    /// <summary>Whether <paramref name="text"/> matches <paramref name="pattern"/>; letter case does not count.</summary>
    public static bool Matches(string pattern, string text) =>
        FileSystemName.MatchesSimpleExpression(AsFileName(pattern), AsFileName(text), ignoreCase: true);

    /// <summary>Whether a pattern is the name of one host.</summary>
    public static bool IsName(string pattern) => pattern.Length > 0 && pattern.IndexOfAny(['*', '?', '!']) < 0;

    // Unlike ssh, .NET takes the backslash of DOMAIN\user for an escape, and matches nothing against an empty name.
    private static string AsFileName(string text) => text.Replace('\\', '\0') + '$';
}

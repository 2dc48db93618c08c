using System.Text;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>libpq's connection strings.</summary>
internal static class ConnectionInfo
{
    public static string Format(IEnumerable<(string Name, string Value)> pairs) =>
        string.Join(' ', pairs.Select(pair => $"{pair.Name}='{pair.Value.Replace("\\", "\\\\").Replace("'", "\\'")}'"));

    /// <summary>Reads the keyword form or a URI. A later pair overrides an earlier one of the same name.</summary>
    /// <exception cref="FormatException">libpq would reject it too.</exception>
    public static List<(string Name, string Value)> Parse(string text) =>
        text.Split("://", 2) is ["postgresql" or "postgres", string rest] ? ParseUri(rest) : ParseKeywords(text);

    private static List<(string, string)> ParseKeywords(string text)
    {
        List<(string, string)> pairs = [];
        for (ReadOnlySpan<char> rest = text.AsSpan().TrimStart(); rest.Length > 0; rest = rest.TrimStart())
        {
            int equals = rest.IndexOf('=');
            string name = CheckName(rest[..Math.Max(0, equals)].TrimEnd().ToString());
            rest = rest[(equals + 1)..].TrimStart();
            bool isQuoted = rest.StartsWith('\'');
            var value = new StringBuilder();
            int at = isQuoted ? 1 : 0;
            for (; at < rest.Length && (isQuoted ? rest[at] != '\'' : !char.IsWhiteSpace(rest[at])); at++)
            {
                if (rest[at] != '\\' || ++at < rest.Length)
                    value.Append(rest[at]);
            }
            if (isQuoted && at >= rest.Length)
                throw new FormatException($"The value of {name} has no closing quote.");
            pairs.Add((name, value.ToString()));
            rest = rest[Math.Min(rest.Length, at + 1)..];
        }
        return pairs;
    }

    // [user[:password]@][host][:port][,...][/dbname][?name=value[&...]]
    private static List<(string, string)> ParseUri(string rest)
    {
        List<(string Name, string Value)> pairs = [];
        if (rest.IndexOfAny(['@', '/']) is >= 0 and int at && rest[at] == '@')
        {
            pairs.AddRange(((string[])["user", "password"]).Zip(rest[..at].Split(':', 2)));
            rest = rest[(at + 1)..];
        }
        string[] parts = rest.Split('?', 2);
        string[] path = parts[0].Split('/', 2);
        (string Host, string Port)[] servers = [.. path[0].Split(',').Select(SplitPort)];
        pairs.Add(("host", string.Join(',', servers.Select(server => server.Host.Trim('[', ']')))));
        pairs.Add(("port", string.Join(',', servers.Select(server => server.Port))));
        pairs.AddRange(path.Skip(1).Select(name => ("dbname", name)));
        pairs.RemoveAll(pair => pair.Value.Length == 0);
        foreach (string[] pair in parts.Skip(1).SelectMany(query => query.Split('&')).Select(item => item.Split('=', 2)))
        {
            if (pair is not [""])
                pairs.Add((CheckName(pair.Length == 2 ? Uri.UnescapeDataString(pair[0]) : ""), pair[^1]));
        }
        return [.. pairs.Select(pair => (pair.Name, Uri.UnescapeDataString(pair.Value)))];
    }

    private static (string, string) SplitPort(string server) =>
        server.LastIndexOf(':') is int colon && colon > server.LastIndexOf(']')
            ? (server[..colon], server[(colon + 1)..])
            : (server, "");

    private static string CheckName(string name) =>
        name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? name
            : throw new FormatException("A parameter is not written as name=value.");
}

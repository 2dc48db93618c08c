using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Postgresql.HostEdits;

/// <summary>Rewrites the text of pg_hba.conf and pg_ident.conf.</summary>
internal static partial class RuleText
{
    /// <summary>Ends the lines that an import adds.</summary>
    public const string Tag = "# VersionManager";

    public static string WithoutTagged(string text) => TaggedLine().Replace(text, "");

    /// <summary>The same for the files of all nodes, whatever their comments and layout are.</summary>
    public static string Digest(string text) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', Normalize(WithoutTagged(text).Split('\n')))))
        );

    /// <summary>Makes the paths of included files absolute, since those files stay where they are.</summary>
    public static string Anchor(string text, string folder) =>
        string.Join('\n', text.Split('\n').Select(line => RelativePath().Replace(line, start => $"{start.Value}{folder}/")));

    public static IEnumerable<string> Includes(string text) =>
        from line in text.Split('\n')
        from match in IncludedPath().Matches(line.Split('#')[0].Replace("\"", ""))
        select match.Groups["path"].Value;

    /// <summary>The lines without comments and layout.</summary>
    public static IEnumerable<string> Normalize(IEnumerable<string> lines) =>
        from line in lines
        let words = Comment().Replace(line, "$1").Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries)
        where words.Length > 0
        select string.Join(' ', words);

    /// <summary>The host's clients of its own addresses appear as 169.254.77.1, so the rules in these lines get a copy.</summary>
    public static string AdmitOwnClients(string text, int[] lines) =>
        string.Join(
            '\n',
            text.Split('\n')
                .Select(
                    (line, index) =>
                        lines.Contains(index + 1) && !line.TrimEnd('\r').EndsWith('\\')
                            ? $"{line}\n{Address().Replace(line, $"169.254.77.1/32${{rest}} {Tag}", 1)}"
                            : line
                )
        );

    /// <summary>Likewise, for the rules that cover one of the host's IPv4 addresses, but not 169.254.77.1.</summary>
    public static string AdmitOwnClients(string text, string[] addresses) =>
        AdmitOwnClients(
            text,
            lines:
            [
                .. from line in text.Split('\n').Index()
                let rule = line.Item.Split('#')[0].TrimStart()
                where rule.StartsWith("host", StringComparison.Ordinal)
                let clients = Address().Match(rule).Groups[1].Value
                where addresses.Any(own => clients is "samehost" or "samenet" || IsOnlyFor(clients, own))
                select line.Index + 1,
            ]
        );

    /// <summary>Whether an IPv4 address with a prefix length or a mask covers an address, but not 169.254.77.1.</summary>
    public static bool IsOnlyFor(string clients, string own)
    {
        if (clients.Split(['/', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is not [string network, string size])
            return false;
        uint? mask = byte.TryParse(size, out byte length) && length <= 32 ? (uint)(ulong.MaxValue << (32 - length)) : Bits(size);
        bool Covers(string address) => ((Bits(network) ^ Bits(address)) & mask) == 0;
        return Covers(own) && !Covers("169.254.77.1");

        static uint? Bits(string text) =>
            IPAddress.TryParse(text, out IPAddress? address) && address.GetAddressBytes() is { Length: 4 } bytes
                ? BinaryPrimitives.ReadUInt32BigEndian(bytes)
                : null;
    }

    /// <summary>After an export, the host's clients no longer appear as 169.254.77.1.</summary>
    public static string UseLoopback(string text) => GuestNetwork().Replace(text, "${1}127.0.0.1/32");

    [GeneratedRegex($@"^.* {Tag}$\n?", RegexOptions.Multiline)]
    private static partial Regex TaggedLine();

    [GeneratedRegex("""^\s*include\w*\s+(?="?[^/"\s]\S*\s*(#|$))|@(?<=^[^#"]*[\s,]@)(?="?[^/"])""")]
    private static partial Regex RelativePath();

    [GeneratedRegex(@"(^\s*include\w*\s+|[\s,]@)(?<path>/[^\s,]+)")]
    private static partial Regex IncludedPath();

    [GeneratedRegex("""^((?:[^#"]|"[^"]*")*)#.*""")]
    private static partial Regex Comment();

    [GeneratedRegex(@"(?<=\s)([0-9]+\.[0-9.]+(/[0-9]+|\s+[0-9.]+)|samehost|samenet)(?<rest>\s[^\r]*)\r?")]
    private static partial Regex Address();

    [GeneratedRegex(@"^(.*?[ \t])169\.254\.(77\.[01]|0\.0)(/[0-9]+|[ \t]+255[0-9.]+)", RegexOptions.Multiline)]
    private static partial Regex GuestNetwork();
}

using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts;

namespace VersionManager.DataPath.Rules;

/// <summary>A rule or a policy that can drop a client.</summary>
/// <param name="Text">Names it, with its chain.</param>
/// <param name="IsGeneral">Whether it has conditions but names no port, as a list of banned addresses does.</param>
internal sealed record Restriction(string Text, bool IsGeneral = false);

/// <summary>Follows another host's new connection to a port through a table, as <c>nft -s list table</c> prints it.</summary>
/// <remarks>A condition that this does not know may be true or false, so an unknown rule can only add a restriction.</remarks>
internal sealed partial class PortFilter(string listing, ManagedPort port, string hook)
{
    private const string Value = @"(?<not>!=? )?(?<value>\{[^}]*\}|\S+)";
    private const string Verdict = @"accept|drop|return|reject(?: with [\w -]+)?|(?:jump|goto) [^\s,]+";

    private readonly Dictionary<string, string[]> _chains = Chain()
        .Matches(listing)
        .DistinctBy(chain => chain.Groups[1].Value)
        .ToDictionary(chain => chain.Groups[1].Value, chain => chain.Groups[2].Value.Split('\n', StringSplitOptions.TrimEntries));

    private readonly Dictionary<string, bool> _returns = [];
    private readonly List<Restriction> _found = [];

    private string Protocol => port.Protocol == TransportProtocol.Tcp ? "tcp" : "udp";

    /// <summary>What can drop the connection at a hook: input, or forward on its way to a guest.</summary>
    public static List<Restriction> Find(string listing, ManagedPort port, string hook) =>
        new PortFilter(listing, port, hook).Find();

    private static bool? IsAmong(Match match, Func<string, bool?> isEqual)
    {
        bool? isFound = match
            .Groups["value"]
            .Value.Split(['{', '}', ',', ' ', '"'], StringSplitOptions.RemoveEmptyEntries)
            .Aggregate((bool?)false, (found, item) => found | (item[0] == '@' ? null : isEqual(item)));
        return match.Groups["not"].Success ? !isFound : isFound;
    }

    // A new connection starts with a SYN.
    private static string Simplify(string rule) =>
        Noise()
            .Replace(rule, "")
            .Replace("flags != syn / fin,syn,rst,ack", "flags != syn")
            .Replace("flags syn / fin,syn,rst,ack", "flags syn")
            .Trim();

    // A verdict map stands for one rule per element.
    private static IEnumerable<string> Expand(string rule) =>
        VerdictMap().Match(rule) is { Success: true } map
            ? map.Groups[2].Value.Split(", ").Select(element => $"{map.Groups[1]} {element.Replace(" : ", " ")}")
            : [rule];

    private List<Restriction> Find()
    {
        foreach ((string name, string[] rules) in _chains)
        {
            if (Array.Find(rules, rule => rule.StartsWith($"type filter hook {hook} ", StringComparison.Ordinal)) is not { } head)
                continue;
            if (MayReturn(name) && head.EndsWith("policy drop;", StringComparison.Ordinal))
                _found.Add(new($"the policy drop of {name}"));
        }
        return _found;
    }

    /// <summary>Records a chain's restrictions, and says whether a connection can pass it without a verdict.</summary>
    private bool MayReturn(string chain)
    {
        if (!_returns.TryAdd(chain, true))
            return _returns[chain];
        bool mayReturn = false;
        foreach (string text in _chains.GetValueOrDefault(chain, []).Select(Simplify).SelectMany(Expand))
        {
            if (Rule().Match(text) is not { Success: true } rule)
                continue;
            (string conditions, string[] verdict) = (rule.Groups[1].Value, rule.Groups[2].Value.Split(' '));
            bool? applies = Applies(conditions);
            if (applies == false)
                continue;
            // The verdicts of a named map, and of a target that nft cannot translate, are not listed.
            if (verdict[0] is "drop" or "reject" or "vmap" or "xt")
                _found.Add(
                    new($"'{text}' in {chain}", applies is null && !conditions.Contains("dport", StringComparison.Ordinal))
                );
            bool comesBack =
                verdict is ["return"] or ["vmap", _] || (verdict is ["jump" or "goto", var target] && MayReturn(target));
            bool continues = comesBack && verdict[0] is ("jump" or "vmap");
            mayReturn |= comesBack && !continues;
            if (applies == true && !continues)
                return _returns[chain] = mayReturn;
        }
        return true;
    }

    /// <summary>Null if it depends on the client.</summary>
    private bool? Applies(string conditions)
    {
        bool? applies = Condition().Replace(conditions, "").Trim() == "" ? true : null;
        foreach (Match match in Condition().Matches(conditions))
            applies &= Judge(match.Groups["key"].Value.Split(' '), match);
        return applies;
    }

    private bool? Judge(string[] key, Match match) =>
        key switch
        {
            ["tcp" or "udp" or "icmp" or "icmpv6", ..] when key[0] != Protocol => false,
            [_, "dport"] => IsAmong(match, HasPort),
            [_, "l4proto" or "protocol" or "nexthdr"] => IsAmong(match, name => name == Protocol),
            ["tcp", "flags"] => IsAmong(match, flag => flag == "syn"),
            ["ct", "state"] => IsAmong(match, state => state == "new"),
            ["ct", "status"] => IsAmong(match, status => status == "dnat" ? hook == "forward" : null),
            ["fib", ..] => IsAmong(match, type => type == "local"),
            ["rt", "type"] => false,
            ["iif" or "iifname"] => IsAmong(match, name => name is "lo" or "vg*" ? false : null),
            ["oifname"] => IsAmong(match, name => name == "vg*"),
            // A forwarded packet has the guest's private address by now.
            ["ip", "daddr"] when hook == "forward" => IsAmong(
                match,
                address => address.Split('.')[0] is "100" or "240" ? null : false
            ),
            // Rules for these stop forged packets. The last range is Tailscale's.
            [_, "daddr" or "saddr"] => IsAmong(
                match,
                address => address is "127.0.0.0/8" or "::1" or "100.64.0.0/10" ? false : null
            ),
            _ => null,
        };

    private bool? HasPort(string range) =>
        int.TryParse(range.Split('-')[0], CultureInfo.InvariantCulture, out int first)
        && int.TryParse(range.Split('-')[^1], CultureInfo.InvariantCulture, out int last)
            ? first <= port.Port && port.Port <= last
            : null;

    [GeneratedRegex(@"^\tchain (\S+) \{.*\n((?:\t\t.*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Chain();

    [GeneratedRegex(
        """(?<![^ ]|jump |goto )(comment "[^"]*"|log( prefix "[^"]*"| (level|group) \w+)*|counter( name \S+)?)( |$)"""
    )]
    private static partial Regex Noise();

    [GeneratedRegex(@"^(.*) vmap \{ (.*) \}$")]
    private static partial Regex VerdictMap();

    [GeneratedRegex($@"^(|.*? )({Verdict}|vmap @\S+|xt target ""?REJECT""?)$")]
    private static partial Regex Rule();

    [GeneratedRegex(
        @"(?<![^ ])(?<!\. )(?<key>(tcp|udp|th) [ds]port|icmp(v6)? type|meta l4proto|ip protocol|ip6 nexthdr|ct stat(e|us)"
            + $@"|tcp flags|fib daddr type|rt type|iif|[io]ifname|ip6? [ds]addr) (?![.&]|vmap){Value}"
    )]
    private static partial Regex Condition();
}

using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>The commands that let the packets of guests and other nodes pass a table, and open nothing to other hosts.</summary>
/// <param name="table">The table.</param>
/// <param name="node">The node's IPv4 address, and then its IPv6 address if guests have one.</param>
/// <param name="admitsClients">Whether the forward hook may admit anyone, because the input rules have judged the client.</param>
internal sealed class FirewallAdvice(FirewallTable table, IPAddress[] node, bool admitsClients)
{
    private const string Links = $"\"{GuestLinkName.Prefix}*\"",
        // As iptables, ufw and firewalld write the same.
        LinksOfIptables = GuestLinkName.Prefix + "+",
        // ufw's first chain for what comes in. It also drops what has another host's address, as guests' packets for the daemon
        // do, before the chains that 'ufw allow' fills.
        UfwBeforeInput = "ufw-before-input";

    private static readonly string OverlayPort = RuleText.Of(WellKnown.OverlayPort);
    private static readonly string[] Protocols = ["tcp", "udp"];

    /// <summary>Null if the table drops nothing that the node needs.</summary>
    /// <remarks>It is enough for a table to name the guests' links: an operator has then decided about them.</remarks>
    public string? Describe()
    {
        bool dropsGuests = table.Drops(PrivateAddress.RangeOf(node[0]));
        string[] rules = [.. table.Chains().Where(chain => chain.DropsByDefault || dropsGuests).SelectMany(Missing)];
        if (rules is [])
            return null;
        string[]? permanent = OfFrontEnd();
        string commands = string.Join("; ", permanent ?? rules);
        return $"The host's firewall (nft table '{table.Name}') drops packets of guests or of other nodes. "
            + (commands.Contains("$node", StringComparison.Ordinal) ? "Each loop must list all nodes. " : "")
            + (permanent is null ? "Add the rules to its configuration too. " : "")
            + $"Let them pass: {commands}";
    }

    /// <summary>Whether the forward hook drops a port's clients, and no rule there names the links to guests.</summary>
    public bool DropsClientsOf(ManagedPort port) =>
        table.Chains().Any(chain => chain is { Hook: "forward", DropsByDefault: true })
        && !NamesLinks(table.ListingFor("forward"), "oifname")
        && table.Find(port, "forward").Any(rule => !rule.IsGeneral);

    private static bool NamesLinks(string listing, string side) =>
        listing
            .Split('\n')
            .Any(line => line.Contains(side, StringComparison.Ordinal) && line.Contains(Links, StringComparison.Ordinal));

    private string[]? OfFrontEnd()
    {
        if (table.Name == "inet firewalld")
            return OfFirewalld();
        string family = table.IsOfIp6 ? "6" : "";
        return table.Has($"chain ufw{family}-") ? OfUfw(family) : null;
    }

    private string[] OfFirewalld() =>
        [
            $"firewall-cmd --permanent --zone=trusted --add-interface={LinksOfIptables}",
            .. ForNodes(ip =>
                from protocol in Protocols
                select $"firewall-cmd --permanent --add-rich-rule=\"rule family={(ip == "ip" ? "ipv4" : "ipv6")} "
                    + $"source address=$node port port={OverlayPort} protocol={protocol} accept\""
            ),
            "firewall-cmd --reload",
        ];

    // A client that bypasses the input hook is led through the rules of 'ufw allow', which open no more than for a host's
    // program.
    private string[] OfUfw(string family)
    {
        (string ufw, string toGuest) = ($"ufw{family}", $"-A ufw{family}-before-forward -o {LinksOfIptables} -m conntrack");
        string versionPorts = $"{RuleText.Of(WellKnown.FirstVersionPort)}:{RuleText.Of(WellKnown.LastVersionPort)}";
        string[] lines =
        [
            $":{ufw}-user-input - [0:0]",
            $"-A {ufw}-before-forward -i {LinksOfIptables} -j ACCEPT",
            .. family == ""
                ? new[]
                {
                    // Only for other nodes do these ports lead to a guest.
                    $"{toGuest} --ctstate DNAT --ctorigdstport {versionPorts} -j ACCEPT",
                    $"-A {UfwBeforeInput} -i {LinksOfIptables} -j ACCEPT",
                }
                : [],
            $"{toGuest} --ctstate NEW -j {(admitsClients ? "ACCEPT" : $"{ufw}-user-input")}",
        ];
        return
        [
            $"sed -i '/^# End required lines/a {string.Join(@"\n", lines)}' /etc/ufw/before{family}.rules",
            .. ForNodes(_ => [$"ufw allow from $node to any port {OverlayPort}"]),
            "ufw reload",
        ];
    }

    private List<string> Missing((string Name, string Hook, bool DropsByDefault) chain)
    {
        bool isInput = chain.Hook == "input";
        string decisive =
            isInput && table.Has($"chain {UfwBeforeInput} ") ? table.ListingOf(UfwBeforeInput) : table.ListingFor(chain.Hook);
        List<string> rules = [];
        // Over IPv6 guests send the daemon nothing.
        if (!(isInput && table.IsOfIp6) && Lacks("iifname"))
            rules.Add(Rule(chain.Name, $"-i {LinksOfIptables}", $"iifname {Links}"));
        if (!isInput && Lacks("oifname"))
            rules.AddRange(ToGuests(chain.Name));
        if (isInput && chain.DropsByDefault && !table.Has(OverlayPort))
            rules.AddRange(ToOverlay(chain.Name));
        return rules;

        bool Lacks(string side) => !NamesLinks(decisive, side);
    }

    private string[] ToGuests(string chain)
    {
        (string iptables, string nft) = ($"-o {LinksOfIptables}", $"oifname {Links}");
        if (admitsClients)
            return [Rule(chain, iptables, nft)];
        return
        [
            Rule(chain, $"{iptables} -m conntrack --ctstate ESTABLISHED,RELATED", $"{nft} ct state established,related"),
            .. ForNodes(ip =>
                [Rule(chain, $"{iptables} -s $node {OfGuests(ip).Iptables}", $"{nft} {ip} saddr $node {OfGuests(ip).Nft}")]
            ),
        ];
    }

    // Other nodes' guests use the versions' ports, or over IPv6 are not tracked. Other programs there are ordinary clients.
    private static (string Iptables, string Nft) OfGuests(string ip)
    {
        (string first, string last) = (RuleText.Of(WellKnown.FirstVersionPort), RuleText.Of(WellKnown.LastVersionPort));
        return ip == "ip6"
            ? ("-m conntrack --ctstate UNTRACKED", "ct state untracked")
            : (
                $"-m conntrack --ctorigdstport {first}:{last}",
                $"meta l4proto '{{ tcp, udp }}' ct original proto-dst {first}-{last}"
            );
    }

    private IEnumerable<string> ToOverlay(string chain) =>
        ForNodes(ip =>
            from protocol in Protocols
            select Rule(
                chain,
                $"-s $node -p {protocol} --dport {OverlayPort}",
                $"{ip} saddr $node {protocol} dport {OverlayPort}"
            )
        );

    // One loop for each of the table's address families. The commands get nft's name for the family.
    private IEnumerable<string> ForNodes(Func<string, IEnumerable<string>> commands) =>
        from address in node
        let ip = address.AddressFamily == AddressFamily.InterNetwork ? "ip" : "ip6"
        where table.Family == "inet" || table.Family == ip
        select $"{NodeLoop.Over([$"{address}"])} do {string.Join("; ", commands(ip))}; done";

    private string Rule(string chain, string iptables, string nft)
    {
        // iptables' own tables have these names, and its chains are in capitals.
        if (table.Name is not ("ip filter" or "ip6 filter") || chain is not ("FORWARD" or "INPUT"))
            return $"nft insert rule {table.Name} {chain} {nft} accept";
        string target = chain == "FORWARD" && table.Has("chain DOCKER-USER") ? "DOCKER-USER" : chain;
        return $"{table.Family}tables -I {target} {iptables} -j ACCEPT";
    }
}

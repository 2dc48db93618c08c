using VersionManager.Contracts;
using VersionManager.Contracts.Firewalls;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>The recorded tables are of Debian 12. They open 5432, and 6379 to one network. ufw limits the rate of 3306.</summary>
public sealed class PortFilterTests
{
    [Theory]
    [InlineData("ufw", "tcp/5432", "")]
    [InlineData("ufw", "udp/5432", "")]
    [InlineData("ufw", "tcp/8050", "")]
    [InlineData("ufw", "tcp/6379", "the policy drop of INPUT")]
    [InlineData("ufw", "tcp/3306", "'reject' in ufw-user-limit")]
    [InlineData("ufw6", "tcp/5432", "")]
    [InlineData("ufw6", "tcp/6379", "the policy drop of INPUT")]
    [InlineData("firewalld", "tcp/5432", "")]
    [InlineData("firewalld", "udp/5432", "'reject with icmpx admin-prohibited' in filter_IN_public")]
    [InlineData("firewalld", "tcp/6379", "'reject with icmpx admin-prohibited' in filter_IN_public")]
    public void Input_OfARecordedFirewall_NamesWhatRestrictsAPort(string firewall, string port, string expected)
    {
        string listing = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Corpus", "firewall-table", firewall));

        Assert.Equal(
            expected,
            string.Join(", ", PortFilter.Find(listing, ManagedPort.Parse(port), "input").Select(rule => rule.Text))
        );
    }

    [Theory]
    [InlineData("tcp dport 6379 drop", true)]
    [InlineData("tcp dport 22 drop", false)]
    [InlineData("tcp dport != { 22, 6000-7000 } drop", false)]
    [InlineData("th dport { 22, 6379 } counter log prefix \"accept \" reject with tcp reset comment \"no accept\"", true)]
    [InlineData("tcp dport @closed drop", true)]
    [InlineData("tcp dport 6379 accept|drop", false)]
    [InlineData("tcp dport @open accept|drop", true)]
    [InlineData("ip saddr != 10.0.0.0/8 tcp dport 6379 drop|accept", true)]
    [InlineData("iifname \"eth1\" tcp dport 6379 accept|drop", true)]
    [InlineData("iifname \"lo\" accept|drop", true)]
    [InlineData("iif != \"lo\" ip daddr 127.0.0.0/8 drop", false)]
    [InlineData("ct state vmap { invalid : drop, established : accept }", false)]
    [InlineData("tcp dport vmap { 22 : accept, 6379 : drop }", true)]
    [InlineData("tcp dport vmap @verdicts", true)]
    [InlineData("ip saddr . tcp dport { 10.0.0.1 . 6379 } accept|drop", true)]
    [InlineData("tcp dport . ip saddr { 6379 . 10.0.0.1 } accept|drop", true)]
    [InlineData("tcp dport 6379 xt target REJECT", true)]
    [InlineData("ct state ! established counter drop", true)]
    [InlineData("tcp dport 6379 jump drop-and-log", true)]
    [InlineData("tcp flags != syn / fin,syn,rst,ack ct state new drop", false)]
    [InlineData("tcp flags syn / fin,syn,rst,ack tcp dport 6379 accept|drop", false)]
    [InlineData("iifname != \"tailscale0\" ip saddr 100.64.0.0/10 drop", false)]
    [InlineData("counter name \"seen\" log group 2 accept|drop", false)]
    [InlineData("jump open|drop", false)]
    [InlineData("ip saddr 10.0.0.1 jump open|drop", true)]
    [InlineData("jump empty|drop", true)]
    [InlineData("goto empty|drop", false)]
    public void Input_WithTheseRules_IsRestrictedOrNot(string rules, bool isRestricted) =>
        Assert.Equal(isRestricted, Find("input", rules).Count > 0);

    [Theory]
    [InlineData("oifname \"vg*\" accept|drop", false)]
    [InlineData("iifname \"vg*\" accept|drop", true)]
    [InlineData("ip saddr @banned drop", false)]
    [InlineData("ct status dnat accept|drop", false)]
    [InlineData("ip daddr 10.0.0.1 tcp dport 6379 drop", false)]
    [InlineData("ip daddr 100.65.0.1 tcp dport 6379 drop", true)]
    [InlineData("oifname \"vg*\" tcp dport 6379 ip saddr != 10.0.0.0/24 drop", true)]
    public void Forward_WithTheseRules_RestrictsTheGuestsPortOrNot(string rules, bool isRestricted) =>
        Assert.Equal(isRestricted, Find("forward", rules).Exists(rule => !rule.IsGeneral));

    private static List<Restriction> Find(string hook, string rules) =>
        PortFilter.Find(
            $"table inet own {{\n\tchain base {{\n\t\ttype filter hook {hook} priority filter; policy accept;\n"
                + $"\t\t{rules.Replace("|", "\n\t\t")}\n\t}}\n\tchain open {{\n\t\taccept\n\t}}\n\tchain empty {{\n\t}}\n"
                + "\tchain drop-and-log {\n\t\tdrop\n\t}\n}\n",
            ManagedPort.Parse("tcp/6379"),
            hook
        );
}

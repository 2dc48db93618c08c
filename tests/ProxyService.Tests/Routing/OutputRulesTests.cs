using VersionManager.Contracts.Firewalls;
using VersionManager.DataPath.Rules;
using VersionManager.Fleet.DatabaseUpgrades;
using VersionManager.Kernel.Tools;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>The server runs as user 105 and group 110. The recorded rulesets are the defaults of Debian 12.</summary>
public sealed class OutputRulesTests
{
    private static readonly SocketOwner Server = new(105, 110);

    [Theory]
    [InlineData("ufw-ruleset", "", "", null)]
    [InlineData("firewalld-ruleset", "", "", null)]
    [InlineData("ufw-ruleset", "chain ufw-user-output {\n", "ip daddr 192.0.2.9 counter drop", "in ufw-user-output")]
    [InlineData("firewalld-ruleset", "chain filter_OUTPUT_POLICIES_pre {\n", "reject", "(nft table 'inet firewalld')")]
    public void Find_RecordedFirewall_NamesOnlyAnAddedRule(string firewall, string chain, string added, string? expected)
    {
        string ruleset = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Corpus", "firewall-table", firewall));
        if (chain != "")
            ruleset = ruleset.Replace(chain, $"{chain}\t\t{added}\n");

        IReadOnlyList<string> found = OutputRules.Find(ruleset, Server, hasIp6: true).All;

        if (expected is null)
            Assert.Empty(found);
        else
            Assert.Contains(expected, Assert.Single(found));
    }

    [Theory]
    [InlineData("ip daddr 10.0.0.9 drop", true)]
    [InlineData("ip daddr 100.64.0.0/10 drop", true)]
    [InlineData("tcp dport 6379 reject with tcp reset", true)]
    [InlineData("udp dport 53 drop", true)]
    [InlineData("tcp dport 443 accept|drop", true)]
    [InlineData("meta l4proto { tcp, udp } accept|drop", false)]
    [InlineData("ip daddr 10.0.0.9 accept", false)]
    [InlineData("meta skuid 105 drop", true)]
    [InlineData("meta skuid 106 drop", false)]
    [InlineData("ip daddr 10.0.0.9 skuid 106 counter reject", false)]
    [InlineData("meta skuid != { 0, 100-110 } drop", false)]
    [InlineData("meta skuid != 0 drop", true)]
    [InlineData("meta skuid >= 1000 drop", false)]
    [InlineData("meta skuid < 1000 drop", true)]
    [InlineData("meta skuid <= 105 drop", true)]
    [InlineData("meta skuid @jailed drop", true)]
    [InlineData("meta skuid vmap { 0 : accept, 33 : drop }", false)]
    [InlineData("meta skuid 105 accept|drop", false)]
    [InlineData("meta skgid 110 drop", true)]
    [InlineData("meta skgid 105 drop", false)]
    [InlineData("oif \"lo\" tcp dport 25 drop", false)]
    [InlineData("oifname != \"lo\" drop", true)]
    [InlineData("oifname \"lo\" accept|drop", true)]
    [InlineData("ip daddr 127.0.0.1 tcp dport 25 drop", false)]
    [InlineData("ip daddr != 127.0.0.0/8 drop", true)]
    [InlineData("fib daddr type local drop", false)]
    [InlineData("ct state invalid drop", false)]
    [InlineData("icmp type echo-request drop", false)]
    [InlineData("tcp sport 25 drop", false)]
    public void Find_TheseRules_RestrictTheServerOrNot(string rules, bool isRestricted) =>
        Assert.Equal(isRestricted, Find(Chain("output", rules)).All.Count > 0);

    [Fact]
    public void Find_PolicyDrop_NamesIt() =>
        Assert.Equal(
            ["the policy drop of output (nft table 'inet own')"],
            Find(Chain("output", "oif \"lo\" accept").Replace("policy accept", "policy drop")).All
        );

    [Theory]
    [InlineData("iifname \"vg*\" ip daddr 10.0.0.9 drop", false)]
    [InlineData("iifname \"vg*\" ip daddr 10.0.0.8 drop", true)]
    [InlineData("iifname \"eth0\" ip daddr 10.0.0.9 drop", true)]
    public void Find_PreroutingRule_EndsTheBypassIfItRepeatsTheRule(string rule, bool isBypassed)
    {
        OutputRules rules = Find(Chain("output", "meta skuid 105 ip daddr 10.0.0.9 reject") + Chain("prerouting", rule));

        Assert.Equal((1, isBypassed), (rules.All.Count, rules.Bypassed.Count > 0));
    }

    [Fact]
    public async Task Read_RulesInTheKernel_DaemonAndUpgradeFindTheSame()
    {
        using var host = new NetworkNamespace("out");
        host.Run("iptables-nft", "-A", "OUTPUT", "-m", "owner", "--uid-owner", "nobody", "-d", "192.0.2.8", "-j", "REJECT");
        host.Nft("table inet own { chain out { type route hook output priority 0; meta skuid root drop; tcp dport 25 drop; }; }");
        host.Nft("table ip vmproxy { chain out { type filter hook output priority 0; drop; }; }");

        OtherFirewalls read = await OtherFirewalls.ReadAsync(new(host.FilePath), false, TestContext.Current.CancellationToken);
        OutputRules surveyed = FirewallSurvey.Parse(host.Run("sh", "-ec", FirewallSurvey.Commands("nobody")), hasIp6: false);

        Assert.Equal(2, surveyed.All.Count);
        Assert.Equal(surveyed.All, read.OutputOf("nobody").All);
    }

    [Theory]
    [InlineData("nobody", "skuid 65534 reject' in out (nft table 'ip filter')")]
    [InlineData("root", "the policy drop of OUTPUT")]
    public void Survey_HostWithoutNft_ReadsIptables(string user, string expected)
    {
        using var host = new NetworkNamespace("out");
        host.Run("sh", "-ec", "iptables -N out; iptables -A OUTPUT -j out; iptables -P OUTPUT DROP");
        host.Run("iptables", "-A", "out", "-m", "owner", "--uid-owner", "nobody", "-j", "REJECT");
        DirectoryInfo tools = Directory.CreateTempSubdirectory("tools-");
        foreach (string tool in new[] { "id", "awk", "iptables-save", "iptables-restore-translate" })
            File.CreateSymbolicLink(Path.Combine(tools.FullName, tool), ToolRunner.Find(tool));

        string output = host.Run("sh", "-ec", $"PATH={tools.FullName}\n{FirewallSurvey.Commands(user)}");

        tools.Delete(recursive: true);
        Assert.Contains(expected, Assert.Single(FirewallSurvey.Parse(output, hasIp6: false).All));
    }

    private static OutputRules Find(string chains) => OutputRules.Find($"table inet own {{\n{chains}}}\n", Server, hasIp6: false);

    private static string Chain(string hook, string rules) =>
        $"\tchain {hook} {{\n\t\ttype filter hook {hook} priority 0; policy accept;\n\t\t{rules.Replace("|", "\n\t\t")}\n\t}}\n";
}

using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Tools;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Other firewalls of the host, as they stand in the kernel, and the rules that they lack.</summary>
public sealed class FirewallTableTests : IDisposable
{
    private const string Docker = """
        table ip filter {
          chain DOCKER-USER { counter return; }
          chain INPUT { type filter hook input priority filter; policy accept; }
          chain FORWARD { type filter hook forward priority filter; policy drop;
            counter jump DOCKER-USER
            oifname "docker0" ct state related,established counter accept
          }
        }
        """;

    private const string Ufw = """
        table ip filter {
          chain ufw-not-local { fib daddr type local counter return; counter drop; }
          chain ufw-user-input { tcp dport 22 counter accept; }
          chain ufw-user-forward { }
          chain ufw-before-input { iifname "lo" accept; counter jump ufw-not-local; counter jump ufw-user-input; }
          chain INPUT { type filter hook input priority filter; policy drop; counter jump ufw-before-input; }
          chain FORWARD { type filter hook forward priority filter; policy drop; counter jump ufw-user-forward; }
        }
        """;

    private const string Ufw6 = """
        table ip6 filter {
          chain ufw6-user-forward { }
          chain FORWARD { type filter hook forward priority filter; policy drop; counter jump ufw6-user-forward; }
        }
        """;

    private const string Firewalld = """
        table inet firewalld {
          chain filter_FORWARD { type filter hook forward priority filter + 10; policy accept;
            ct state { established, related } accept
            reject with icmpx type admin-prohibited
          }
        }
        """;

    private const string Own = """
        table inet own {
          chain forward { type filter hook forward priority filter; policy accept; iifname "eth1" accept; counter drop; }
          chain input { type filter hook input priority filter; policy accept; tcp dport 23 drop; }
          chain output { type filter hook output priority filter; policy drop; accept; }
        }
        """;

    private readonly NetworkNamespace _host = new("fw");

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData(Docker, "iptables -I DOCKER-USER -i vg+ -j ACCEPT; iptables -I DOCKER-USER -o vg+ -j ACCEPT")]
    [InlineData(Ufw, "before.rules; for node in 10.77.0.1; do ufw allow from $node to any port 7077; done; ufw reload")]
    [InlineData(Firewalld, "source address=$node port port=7077 protocol=udp accept\"; done; firewall-cmd --reload")]
    [InlineData(
        Own,
        "pass: nft insert rule inet own forward iifname \"vg*\" accept; nft insert rule inet own forward oifname \"vg*\" accept"
    )]
    public async Task Firewall_ThatDropsGuestsPackets_IsNamedWithTheRulesToAdd(string rules, string advice)
    {
        _host.Nft(rules);
        Assert.EndsWith(advice, Assert.Single(await FindAsync()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Docker, "ip filter DOCKER-USER iifname vg* accept", "ip filter DOCKER-USER oifname vg* accept")]
    [InlineData(
        Ufw,
        "ip filter ufw-before-input iifname vg* accept",
        "ip filter ufw-user-input tcp dport 7077 accept",
        "ip filter ufw-user-forward iifname vg* accept",
        "ip filter ufw-user-forward oifname vg* accept"
    )]
    [InlineData(Own, "inet own forward iifname vg* accept", "inet own forward oifname vg* accept")]
    public async Task Firewall_WithTheRules_IsNoObstacle(string rules, params string[] added)
    {
        _host.Nft(rules);
        foreach (string rule in added)
            _host.Run("nft", ["insert", "rule", .. rule.Split(' ')]);
        Assert.Empty(await FindAsync());
    }

    [Fact]
    public async Task Firewall_ThatNamesGuestsOnlyAtInput_StillNeedsTheForwardRule()
    {
        _host.Nft(Own + "\nadd rule inet own input tcp dport { 1, 2 } iifname vg* accept");
        Assert.Contains("own forward iifname", Assert.Single(await FindAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ufw_ThatDropsPacketsForTheDaemonBeforeItsUsersRules_IsAnObstacle()
    {
        _host.Nft(Ufw);
        foreach (string rule in new[] { "input tcp dport 7077 iifname", "forward iifname", "forward oifname" })
            _host.Run("nft", ["insert", "rule", "ip", "filter", .. $"ufw-user-{rule} vg* accept".Split(' ')]);
        Assert.Contains("/etc/ufw/before.rules", Assert.Single(await FindAsync()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Docker, "ip6tables -I DOCKER-USER -i vg+ -j ACCEPT; ip6tables -I DOCKER-USER -o vg+ -j ACCEPT")]
    [InlineData(Ufw6, "before6.rules; for node in fd00::1; do ufw allow from $node to any port 7077; done; ufw reload")]
    public async Task Firewall_ThatDropsGuestsPacketsOverIp6_IsNamedWhereTheyHaveIt(string rules, string advice)
    {
        _host.Nft(rules.Replace("table ip ", "table ip6 ", StringComparison.Ordinal));
        Assert.Empty(await FindAsync());
        Assert.EndsWith(advice, Assert.Single(await FindAsync(hasIp6: true)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Firewall_ThatDropsTheSharedRange_IsAnObstacleWhereGuestsUseIt()
    {
        _host.Nft(
            """
            table ip filter {
              chain ts-input { iifname != "tailscale0" ip saddr 100.64.0.0/10 counter drop; }
              chain INPUT { type filter hook input priority filter; jump ts-input; }
            }
            """
        );
        Assert.EndsWith("pass: iptables -I INPUT -i vg+ -j ACCEPT", Assert.Single(await FindAsync()), StringComparison.Ordinal);
        Assert.Empty(await FindAsync(node: "100.101.102.103"));
    }

    [Fact]
    public async Task Firewall_ThatDropsNothingByDefault_IsNoObstacle()
    {
        Assert.Empty(await FindAsync());
        _host.Nft("table inet filter { chain forward { type filter hook forward priority filter; tcp dport 23 drop; }; }");
        Assert.Empty(await FindAsync());
    }

    [Theory]
    [InlineData("policy drop;", true)]
    [InlineData("tcp dport 6379 drop;", false)]
    public async Task Advice_BehindInputRules_OpensNothingToOtherHosts(string input, bool isOverlayRestricted)
    {
        _host.Nft(Own.Replace("policy accept; tcp dport 23 drop;", input, StringComparison.Ordinal));
        string advice = NodeLoop.Extend(
            Assert.Single(await FindAsync(hasIp6: true)),
            "10.77.0.1",
            ["10.77.0.2", "; exit 1", null]
        );

        _host.Run("sh", ["-ec", advice.Split("pass: ")[1]]);

        Assert.Empty(await FindAsync(hasIp6: true));
        Assert.Contains("in 10.77.0.1 10.77.0.2; do", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("saddr $node accept", advice, StringComparison.Ordinal);
        OtherFirewalls firewalls = await ReadAsync(hasIp6: true);
        Assert.False(firewalls.Of(ManagedPort.Parse("tcp/6379")).IsBypassed);
        Assert.Equal(isOverlayRestricted, firewalls.Of(new(TransportProtocol.Tcp, 7077)).Input is not []);
    }

    private Task<OtherFirewalls> ReadAsync(bool hasIp6) =>
        OtherFirewalls.ReadAsync(new ToolRunner(_host.FilePath), hasIp6, TestContext.Current.CancellationToken);

    private async Task<IEnumerable<string>> FindAsync(bool hasIp6 = false, string node = "10.77.0.1") =>
        (await ReadAsync(hasIp6)).FindObstacles(
            hasIp6 ? [IPAddress.Parse(node), IPAddress.Parse("fd00::1")] : [IPAddress.Parse(node)],
            [ManagedPort.Parse("tcp/6379")]
        );
}

using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Distributions;

namespace VersionManager.Fleet.Tests.Distributions;

public sealed class DistributionPlanTests
{
    private const string Debian = """
        present bookworm
        free 9000
        source debian.sources
        default postgresql-17
        default postgresql-common
        """;

    private static readonly string[] Trixie =
    [
        .. "postgresql-17 postgresql-18 postgresql-17-postgis-3 postgresql-18-postgis-3 postgresql-plpython3-17".Split(' '),
        .. "mariadb-server mariadb-backup mariadb-plugin-provider-lz4 redis-server valkey-server".Split(' '),
        .. "pgbackrest libnss-sss nginx wal-g".Split(' '),
    ];

    [Theory]
    [InlineData("postgresql", "", "", "postgresql-17")]
    [InlineData("postgresql", "owner postgresql-15,owner postgresql-client-15", "", "postgresql-17")]
    [InlineData("postgresql", "owner postgresql-15-postgis-3", "", "postgresql-17 postgresql-17-postgis-3")]
    [InlineData("postgresql", "owner postgresql-plpython3-15", "", "postgresql-17 postgresql-plpython3-17")]
    [InlineData("postgresql", "owner postgresql-15-postgis-3", "postgresql-18", "postgresql-18 postgresql-18-postgis-3")]
    [InlineData("postgresql", "installed pgbackrest,installed nginx", "wal-g", "postgresql-17 wal-g pgbackrest")]
    [InlineData("mysql", "owner mariadb-server-core,installed pgbackrest", "", "mariadb-server mariadb-backup")]
    [InlineData("mysql", "owner mariadb-plugin-provider-lz4", "", "mariadb-server mariadb-backup mariadb-plugin-provider-lz4")]
    [InlineData("redis", "installed libnss-sss", "", "redis-server libnss-sss")]
    [InlineData("redis", "", "valkey-server", "valkey-server")]
    public void Decide_InstalledPackages_GetTheirSuccessors(string recipe, string lines, string wanted, string expected)
    {
        DistributionPlan plan = Decide(recipe, Facts(lines), wanted);

        Assert.Equal(expected, string.Join(' ', plan.Packages));
        Assert.Equal(recipe == "postgresql" ? $"/usr/lib/postgresql/{expected[11..13]}/bin" : "/usr/bin", plan.Bin);
        Assert.Empty(plan.Warnings);
    }

    [Fact]
    public void Decide_AfterValkeyOrAReleaseWithPackages_KeepsThem()
    {
        string withValkey = Facts("").Replace("installed redis-server", "installed valkey-server", StringComparison.Ordinal);

        Assert.Equal(["valkey-server"], Decide("redis", withValkey).Packages);
        Assert.Equal(["valkey-server", "wal-g"], Decide("redis", Facts(""), "", "valkey-server", "wal-g").Packages);
        Assert.Equal(["redis-server"], Decide("redis", Facts(""), "redis-server", "valkey-server").Packages);
    }

    [Theory]
    [InlineData("owner postgresql-15-old", "no package postgresql-17-old")]
    [InlineData("unowned /usr/lib/postgresql/15/lib/own.so", "own.so belongs to no package")]
    [InlineData("unreachable vendor.list E: 404", "left out: vendor.list E: 404")]
    public void Decide_WhatTheSuiteLacks_IsAWarning(string line, string expected)
    {
        DistributionPlan plan = Decide("postgresql", Facts(line));

        Assert.Equal(["postgresql-17"], plan.Packages);
        Assert.Contains(expected, Assert.Single(plan.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("installed redis-server", "installed nginx", "", "has no package redis-server")]
    [InlineData("source debian.sources", "", "", "no apt source names 'bookworm'")]
    [InlineData("source debian.sources", "unreachable debian.sources E: 404", "", "cannot reach the packages of 'trixie'")]
    [InlineData("available redis-server", "", "", "no package 'redis-server' for 'trixie'")]
    [InlineData("free 9000", "free 900", "", "900 MB of free space")]
    [InlineData("nothing", "", "valky-server", "no package 'valky-server'")]
    public void Decide_WithoutTheServersPackages_IsRefused(string line, string replacement, string wanted, string expected)
    {
        string facts = Facts("").Replace(line, replacement, StringComparison.Ordinal);

        var error = Assert.Throws<InvalidOperationException>(() => Decide("redis", facts, wanted));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("own", "/usr/lib/postgresql/15/bin")]
    [InlineData("postgresql", "/opt/postgresql/bin")]
    public void Of_ProgramsThatAreNotDebians_IsNull(string recipe, string bin) =>
        Assert.Null(DebianServer.Of(recipe, Release(bin)));

    [Theory]
    [InlineData("version server 1:11.8.3-0+deb13u1", "11.8.3")]
    [InlineData("version server-2 1.0\nversion server 17.6+dfsg-1", "17.6")]
    [InlineData("version server next", null)]
    public void VersionOf_DebianVersion_IsTheUpstreamOne(string lines, string? expected) =>
        Assert.Equal(expected, new DistributionFacts(lines).VersionOf("server")?.ToString());

    private static string Facts(string lines) =>
        string.Join(
            '\n',
            [
                Debian,
                "installed postgresql-15\ninstalled mariadb-server\ninstalled redis-server",
                .. Trixie.Select(name => $"available {name}"),
                .. lines.Split(','),
            ]
        );

    private static ReleaseManifest Release(string bin) =>
        new()
        {
            Application = "db",
            Version = new(1, 0),
            Start = ["run"],
            Environment = new Dictionary<string, string> { ["POSTGRES_BIN"] = bin },
        };

    private static DistributionPlan Decide(string recipe, string facts, string wanted = "", params string[] kept) =>
        DistributionPlan.Decide(
            DebianServer.Of(recipe, Release("/usr/lib/postgresql/15/bin"))!,
            new DistributionFacts(facts),
            "trixie",
            wanted.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            kept,
            reason => new InvalidOperationException(reason)
        );
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.Pooling;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlPoolerTests
{
    private static readonly HostRule Loopback = new(1, "host", ["all"], [], null, "127.0.0.1", "255.0.0.0", "scram-sha-256");
    private static readonly HostRule Office = new(2, "hostssl", [], ["shop"], ["app"], "10.0.0.0", "255.0.0.0", "md5");
    private static readonly HostRule Named = Office with { Address = ".example.com", Netmask = null };
    private const string Md5 = "md50123456789abcdef0123456789abcdef",
        Keys = "$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    private const string Prefix = "hostssl \"shop\" \"app\"",
        Network = "10.0.0.0 255.0.0.0",
        Closed = $"{Prefix} 0.0.0.0/0 reject|{Prefix} ::/0 reject";

    private static readonly (string Ids, string Lines, HostRule[] Rules)[] Cases =
    [
        ("", $"{Prefix} {Network} md5", [Office]),
        ("", $"{Prefix} {Network} md5", [Office with { Method = "password" }]),
        ("", $"{Prefix} 0.0.0.0/0 md5|{Prefix} ::/0 md5", [Named with { Address = "all" }]),
        ("", $"{Prefix} 127.0.0.1/32 md5|{Prefix} ::1/128 md5", [Named with { Address = "localhost" }]),
        ("", $"host \"shop\" \"app\" {Network} md5", [Office with { Type = "hostnogssenc" }]),
        (
            "",
            $"hostssl sameuser,\"shop\" \"a \"\"b\" {Network} md5",
            [Office with { Keywords = ["sameuser"], Users = ["a \"b", "c\nd"] }]
        ),
        ("", "", [Office with { Type = "hostgssenc" }, Office with { Users = [] }, Office with { Databases = [] }]),
        ("PoolerRejects", $"{Prefix} {Network} reject", [Office with { Method = "ldap" }]),
        ("PoolerRejects", $"{Prefix} {Network} reject", [Office with { HasOptions = true }]),
        ("PoolerRejects", $"hostssl all \"app\" {Network} reject", [Office with { Keywords = ["samerole"] }]),
        ("PoolerRejects", $"{Prefix} {Network} md5", [Named, Office]),
        ("", $"{Prefix} {Network} reject", [Office with { Address = "10.1.2.3", Method = "reject" }]),
        ("", $"{Prefix} fd00:: ffff:: md5", [Office with { Address = "fd00::1", Netmask = "ffff::" }]),
        ("PoolerRulesInvalid", "", [Office with { IsValid = false }]),
        ("PoolerRejects PoolerNeedsPasswords", $"{Closed}|{Prefix} {Network} trust", [Named, Office with { Method = "trust" }]),
        ("", $"{Closed}|{Prefix} {Network} md5", [Named with { Method = "reject" }, Office]),
    ];

    public static TheoryData<int> Numbers => [.. Enumerable.Range(0, Cases.Length)];

    [Theory]
    [MemberData(nameof(Numbers))]
    public void Hba_AdmitsNoClientThatTheServerWouldNot(int number)
    {
        (string ids, string lines, HostRule[] rules) = Cases[number];
        var access = new PoolerAccess(Facts([Loopback, .. rules]));

        Expect(ids, access.Findings());
        Assert.Equal(lines, string.Join('|', access.Hba().Split('\n')[1..^1]));
    }

    [Theory]
    [InlineData("10.0.0.0", "255.0.0.0", "md5", "md5")]
    [InlineData("10.0.0.1", "255.255.255.255", "reject", "reject")]
    [InlineData("samehost", null, "md5", "md5")]
    [InlineData(".example.com", null, "reject", "reject")]
    [InlineData("128.0.0.0", "128.0.0.0", "trust", null)]
    [InlineData("localhost", null, "trust", null)]
    public void Hba_HostsOwnClients_GetOnlyTheRulesOfTheNodesAddress(string address, string? mask, string method, string? own)
    {
        HostRule rule = Office with { Address = address, Netmask = mask, Method = method };
        PoolerFacts facts = Facts([Loopback, rule]) with { NodeAddress = "10.0.0.1" };

        Assert.Equal(
            (own is null ? "" : $"{Prefix} 169.254.77.1/32 {own}\n")
                + "host all all 169.254.77.1/32 reject\n"
                + new PoolerAccess(facts).Hba(),
            new PoolerAccess(facts with { IsImported = true }).Hba()
        );
    }

    [Fact]
    public void Hba_HostsOwnClientsOfARestrictedDatabase_StillReachTheOthers()
    {
        PoolerFacts facts = Facts([Office with { Keywords = ["all"], Users = null }]) with
        {
            NodeAddress = "10.0.0.1",
            IsImported = true,
            Restricted = [new("shop", ["app"])],
        };

        Assert.Equal(
            [$"{Prefix} md5", "host \"shop\" all reject", "hostssl all all md5", "host all all reject"],
            from line in new PoolerAccess(facts).Hba().Split('\n')
            where line.Contains("169.254")
            select line.Replace(" 169.254.77.1/32", "")
        );
    }

    [Fact]
    public void Hba_ForwardedClients_KeepTheirOwnRules()
    {
        PoolerFacts facts = Facts([Office with { Address = "169.254.77.1", Netmask = "255.255.255.255" }]) with
        {
            NodeAddress = "10.0.0.1",
        };

        Assert.Equal(new PoolerAccess(facts).Hba(), new PoolerAccess(facts with { IsImported = true }).Hba());
    }

    [Fact]
    public void Hba_OfARestrictedDatabase_AdmitsOnlyItsRolesByTheirRules()
    {
        PoolerFacts facts = Facts([Loopback, Office]) with { Restricted = [new("shop", ["app", "other"])] };

        Assert.StartsWith(
            $"host \"shop\" \"app\",\"other\" 127.0.0.0 255.0.0.0 scram-sha-256\n{Prefix} {Network} md5\n"
                + "host \"shop\" all 0.0.0.0/0 reject\nhost \"shop\" all ::/0 reject\nhost all all ",
            new PoolerAccess(facts).Hba()
        );
    }

    [Theory]
    [InlineData("localhost", "127.0.0.1")]
    [InlineData("127.0.0.1, ::1", "127.0.0.1")]
    [InlineData("localhost,10.9.9.9", "127.0.0.1")]
    [InlineData("localhost, 10.0.0.1", "*")]
    [InlineData("0.0.0.0", "*")]
    [InlineData("*", "*")]
    public void ListenAddress_IsTheServers(string server, string expected)
    {
        PoolerFacts facts = Facts([Loopback]) with { NodeAddress = "10.0.0.1" };
        facts.Settings["listen_addresses"] = server;

        Assert.Equal(expected, new PoolerAccess(facts).ListenAddress);
    }

    [Fact]
    public void Findings_NoRuleForThePoolersOwnLogin_Warn()
    {
        foreach (
            HostRule rule in (HostRule[])[Office, Loopback with { Method = "reject" }, Loopback with { Address = "10.0.0.0" }]
        )
            Expect("PoolerNotAdmitted", new PoolerAccess(Facts([rule])).Findings());
        Assert.False(new PoolerAccess(Facts([Loopback, Office with { IsValid = false }])).HasValidRules);
    }

    [Fact]
    public void Settings_FollowTheServersTls_AndAnUnusableKeyAdmitsNobody()
    {
        PoolerFacts facts = Facts([Loopback, Loopback with { Type = "hostssl" }], "on") with { Certificate = "c", Key = "k" };
        var locked = new PoolerAccess(facts with { Key = "BEGIN ENCRYPTED PRIVATE KEY" });

        Assert.Contains("client_tls_protocols = tlsv1.2,tlsv1.3\n", new PoolerAccess(facts).Settings(), StringComparison.Ordinal);
        Assert.Contains("server_tls_sslmode = disable", new PoolerAccess(facts).Settings(), StringComparison.Ordinal);
        Assert.Contains(
            "server_tls_sslmode = prefer",
            new PoolerAccess(facts with { Rules = [Loopback with { Type = "hostssl" }] }).Settings(),
            StringComparison.Ordinal
        );
        Expect("PoolerWithoutTls", locked.Findings());
        Assert.Empty(locked.Hba());
    }

    [Fact]
    public void Users_WithoutAPassword_GetAnUnknownSecret() =>
        Assert.Equal(
            $"\"a\"\"\" \"{Md5}\"\n\"b\" \"unknown\"\n",
            new PoolerAccess(Facts([]) with { Roles = [new("a\"", Md5), new("b", null), new("c\n\"d", "x")] }).Users("unknown")
        );

    [Theory]
    [InlineData("4096", 24, true)]
    [InlineData("4096", 48, true)]
    [InlineData("4096", 52, false)]
    [InlineData("4096", 2080, false)]
    [InlineData("4096", 0, false)]
    [InlineData("\n4096", 24, false)]
    public void Users_SecretThatPgBouncerCannotRead_AffectsOnlyItsRole(string iterations, int saltLength, bool isUsable)
    {
        string secret = $"SCRAM-SHA-256${iterations}:{new string('A', saltLength)}{Keys}";
        var access = new PoolerAccess(Facts([Loopback]) with { Roles = [new("intern", secret), new("postgres", Md5)] });

        Assert.Equal($"\"intern\" \"{(isUsable ? secret : "unknown")}\"\n\"postgres\" \"{Md5}\"\n", access.Users("unknown"));
        Expect(isUsable ? "" : "PoolerRejectsSecrets", access.Findings());
    }

    [Fact]
    public void Users_NameThatQuotingMakesTooLong_ComesLast()
    {
        PoolerFacts facts = Facts([]) with { Roles = [new(new string('"', 32), Md5), new("postgres", Md5)] };

        Assert.StartsWith(
            $"\"postgres\" \"{Md5}\"\n\"former\" \"unknown\"\n",
            new PoolerAccess(facts, "\"former\" \"x\"\n").Users("unknown"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Users_ThatCanNoLongerLogIn_StayWithoutTheirSecret_AndAreNotTrusted()
    {
        PoolerFacts facts = Facts([Loopback with { Method = "trust" }]) with { Roles = [new("b", Md5)] };
        var access = new PoolerAccess(facts, "\"a \"\"x\" \"md5a\"\n\"b\" \"md5old\"\n");

        Assert.Equal($"\"b\" \"{Md5}\"\n\"a \"\"x\" \"unknown\"\n", access.Users("unknown"));
        Assert.Equal(access.Users("unknown"), new PoolerAccess(facts, access.Users("unknown")).Users("unknown"));
        Assert.StartsWith("host all \"a \"\"x\" 0.0.0.0/0 reject\n", access.Hba(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PgBouncer 1.18.0\nlibevent 2.1.12-stable", "PoolerWithoutPreparedStatements")]
    [InlineData("PgBouncer 1.21.0", "PoolerWithoutPreparedStatements")]
    [InlineData("PgBouncer 1.22.0", "")]
    public void Program_BeforePreparedStatements_Warns(string version, string ids) =>
        Expect(ids, PoolerFiles.CheckProgram(PoolerFiles.Settings(6432, version)));

    [Theory]
    [InlineData("session", 1, "SessionPools")]
    [InlineData("session", 1, "SessionPools", "shop")]
    [InlineData("session", 1, "", "site")]
    [InlineData("session", 0, "")]
    [InlineData("transaction", 1, "")]
    public void Decide_SessionPoolInUse_IsRefused(string mode, int clients, string ids, params string[] databases)
    {
        string pools = $"database|site|user|||database|shop|cl_active|{clients}|pool_mode|{mode}|".Replace('|', '\0');

        Expect(ids, Pooler.Decide("n1", PoolerConsole.Parse(pools).Where(new PoolerConsole("n1", null!, databases).Covers)));
    }

    [Fact]
    public void Import_HostsPooler_IsPausedOnlyIfThatCanWork()
    {
        var pooler = new PoolerImport(6543, [Database("shop", "5432"), Database("other", "5433")], "transaction", "admin", "pw");

        (Contracts.Control.HostPlan plan, _) = ImportPlan.Decide(ImportCases.Debian with { Poolers = [pooler] });

        Assert.Equal(
            ["127.0.0.1", "6543", "admin", "shop"],
            from name in (string[])["HOST", "PORT", "USER", "DATABASES"]
            select plan.Settings![$"PGBOUNCER_{name}"]
        );
        Assert.Equal(("pw", "tcp/6543"), (plan.Secrets!["PGBOUNCER_PASSWORD"], plan.HostPorts!.Single()));
        Unpaused("", pooler with { Databases = [Database("other", "5433")] });
        Unpaused("PoolerNotPaused", pooler with { Mode = "session" });
        Unpaused("PoolerNotPaused", pooler with { Admin = null });
        Unpaused("PoolerNotPaused", pooler with { Databases = null });

        static Dictionary<string, string> Database(string name, string port) =>
            new()
            {
                ["name"] = name,
                ["host"] = "",
                ["listen_addresses"] = "*",
                ["port"] = port,
                ["pool_mode"] = "",
            };

        static void Unpaused(string ids, PoolerImport pooler)
        {
            (Contracts.Control.HostPlan plan, List<Finding> findings) = ImportPlan.Decide(
                ImportCases.Debian with
                {
                    Poolers = [pooler],
                }
            );
            Expect(ids, findings);
            Assert.DoesNotContain("PGBOUNCER_HOST", plan.Settings!.Keys);
        }
    }

    [Theory]
    [InlineData("\"admin\" \"p\"\"w\"", "p\"w")]
    [InlineData("\"other\" \"x\"\r\n\"admin\" \"pw\" \"\"\r\n", "pw")]
    [InlineData(";\"admin\" \"pw\"", null)]
    [InlineData("\"admin\" \"md50123456789abcdef0123456789abcdef\"", null)]
    [InlineData("\"admin\" \"SCRAM-SHA-256$4096:a$b:c\"", null)]
    public void PasswordIn_FindsOnlyAPlainOne(string users, string? password) =>
        Assert.Equal(password, PoolerImport.PasswordIn(users, "admin"));

    [Theory]
    [InlineData(true, "super")]
    [InlineData(false, null)]
    public void SecretOf_GivesTheSuperusersPasswordOnlyToItsOwnAccount(bool isOwn, string? secret)
    {
        var hook = new Hooks.Hook(new Dictionary<string, string> { ["POSTGRES_PASSWORD"] = "super" }, TextWriter.Null);

        Assert.Equal(secret, PoolerImport.SecretOf(hook, "\"admin\" \"\"", "admin", isOwn));
    }

    [Fact]
    public void Setbacks_NameTheirCause()
    {
        Says("Get-AppTraffic", Pooler.PoolerDown.Of());
        Says("disk full", PoolerSync.PoolerStale.Of("disk full"));
        Says("6432", PoolerImport.PoolerEnds.Of(6432));
    }

    private static PoolerFacts Facts(HostRule[] rules, string ssl = "off") =>
        new(
            [],
            rules,
            new()
            {
                ["listen_addresses"] = "*",
                ["port"] = "5432",
                ["max_connections"] = "100",
                ["ssl"] = ssl,
                ["ssl_min_protocol_version"] = "TLSv1.2",
                ["ssl_ciphers"] = "HIGH",
            }
        );
}

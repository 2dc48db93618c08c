using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>The recipe's PgBouncer has the server's roles, access rules and TLS certificate.</summary>
public sealed class PostgresqlPoolerTests : IAsyncLifetime
{
    private const string Certificate = "/etc/ssl/certs/ssl-cert-snakeoil.pem";

    private readonly Application _application = new();

    private Guest Server => _application.Active;

    private PostgresqlPooler Pooler => new(Server);

    public async ValueTask InitializeAsync()
    {
        await _application.StartAsync(ReleaseOf("1.0"));
        await Server.SqlAsync(Psql.Include("PostgresqlPooler/roles.sql"));
        await Pooler.StartAsync();
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task Login_UnderTheServersRules_AdmitsNobodyElse()
    {
        Assert.Equal("a \"b", await Pooler.LogInAsync("a \"b"));
        Assert.Equal("member", await Pooler.LogInAsync("member"));
        Assert.Equal("shop", await Pooler.LogInAsync("shop", $"sslmode=verify-ca sslrootcert={Certificate}"));
        Assert.Matches("rejected|no authentication method", await Pooler.LogInAsync("member", "sslmode=disable"));
        Assert.Matches("authentication failed", await Pooler.LogInAsync("shop", "password=wrong"));
        Assert.Matches("authentication failed", await Pooler.LogInAsync("expired"));
        Assert.Matches("rejected", await Pooler.LogInAsync("directory"));
        Assert.Matches("not allowed", await Pooler.LogInAsync("postgres", "dbname=pgbouncer"));
    }

    [Fact]
    public async Task Login_AfterChangesOfRoles_FollowsThem()
    {
        await Server.SqlAsync(
            "\\getenv password POSTGRES_PASSWORD\nCREATE ROLE late LOGIN PASSWORD :'password'; GRANT blocked TO member"
        );

        await WaitForLoginAsync("late", "^late$");
        await WaitForLoginAsync("member", "rejected");
    }

    [Fact]
    public async Task Login_AfterConnectIsRevoked_IsRejectedDespiteAPooledSession()
    {
        Assert.Equal("member", await Pooler.LogInAsync("member"));

        await Server.SqlAsync("REVOKE CONNECT ON DATABASE shop FROM PUBLIC");

        await WaitForLoginAsync("member", "login rejected");
        Assert.Equal("shop", await Pooler.LogInAsync("shop"));
    }

    [Fact]
    public async Task Session_OfTheNextClient_HasNoneOfTheEarlierOnesState()
    {
        const string Leave =
            "SET app.tenant = '42'; CREATE TEMPORARY TABLE mine (); PREPARE mine AS SELECT;"
            + "SELECT pg_advisory_lock(1), pg_backend_pid()";
        const string Find = """
            SELECT current_setting('app.tenant', true), to_regclass('mine'), (SELECT count(*) FROM pg_prepared_statements),
                (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'), pg_backend_pid()
            """;
        string session = (await Pooler.LogInAsync("shop", command: Leave)).Split('|')[^1];

        // A client that comes during the reset gets a new session.
        string found = "";
        await Wait.UntilSlowAsync(async () =>
            (found = await Pooler.LogInAsync("shop", command: Find)).EndsWith($"|{session}", StringComparison.Ordinal)
        );
        Assert.Equal($"||0|0|{session}", found);
    }

    [Fact]
    public async Task Port_WhenTheServerListensOnlyOnLoopback_ClosesToTheNetwork()
    {
        await Server.SqlAsync("ALTER SYSTEM SET listen_addresses = localhost");
        await _application.RestartAsync("1.0");
        // This one starts with the earlier settings, unless the server has been quicker.
        await Pooler.StartAsync(isRestarted: true);

        await WaitForLoginAsync("shop", "^shop$", "host=127.0.0.1");
        await WaitForLoginAsync("shop", "Connection refused");
        await WaitForLoginAsync("shop", "^shop$", "host=127.0.0.1");
    }

    [Fact]
    public async Task Login_WhileAHostsslRuleCannotMatch_StillFollowsTheRules()
    {
        await Server.SqlAsync("ALTER SYSTEM SET ssl = off; SELECT pg_reload_conf()");
        await WaitForLoginAsync("shop", "support SSL", "sslmode=require");

        await Server.SqlAsync("GRANT blocked TO shop");
        await WaitForLoginAsync("shop", "rejected");
        await Server.SqlAsync("REVOKE blocked FROM shop");
        await WaitForLoginAsync("shop", "^shop$", "sslmode=disable");
    }

    [Fact]
    public async Task RenameDatabase_FromWhichTheRecipeReadsTheRoles_Succeeds()
    {
        const string Rename = "ALTER DATABASE postgres RENAME TO other; SELECT datname FROM pg_database WHERE datname = 'other'";

        Assert.Equal(["other"], await Server.SqlAsync(Rename, "shop"));
    }

    [Fact]
    public async Task Check_WithARuleThatPgBouncerCannotApply_Warns()
    {
        await _application.StartAsync(ReleaseOf("2.0"));

        Output check = (await _application.CheckAsync("2.0")).Require("check");

        Assert.Contains("PoolerRejects", check.Findings.Select(finding => finding.Id));
        Assert.Contains("rejects clients that send options=", check.Text);
        Assert.Contains("unsupported startup parameter", await Pooler.LogInAsync("shop", "options=--search_path=a"));
    }

    [Fact]
    public async Task Check_WithAnOverlongSecretInTheSource_NamesTheRoleUntilItsRemedy()
    {
        string salt = new('A', 200);
        string key = Convert.ToBase64String(new byte[32]);
        await Server.SqlAsync($"CREATE ROLE intern LOGIN PASSWORD 'SCRAM-SHA-256$4096:{salt}${key}:{key}'");
        await _application.StartAsync(ReleaseOf("2.0"));

        Output check = (await _application.CheckAsync("2.0")).Require("check");

        Assert.Contains("intern", Assert.Single(check.Findings, finding => finding.Id == "PoolerRejectsSecrets").Message);

        // Without a controlling terminal, psql reads the password from its input.
        await Server.RunAsync(["setsid", "--wait", "psql", "-Xh", "/tmp/postgresql", "-c", "\\password intern"], "new\nnew\n");
        Assert.DoesNotContain("PoolerRejectsSecrets", (await _application.CheckAsync("2.0")).Require("check").Text);
    }

    // The server's guest may write the other files again while the daemon deletes them.
    [Fact]
    public async Task Secrets_AfterThePoolerIsTurnedOff_AreDeleted()
    {
        string folder = $"{Server.Node.Folder}/pooler";
        string[] secrets = [$"{folder}/users", $"{folder}/server.key"];
        Assert.All(secrets, path => Assert.True(File.Exists(path)));

        File.Delete($"{folder}/pgbouncer.ini");

        await Wait.UntilAsync(() => !secrets.Any(File.Exists));
    }

    private static Release ReleaseOf(string version) =>
        Psql.Release(version, Servers.DebianPostgresql)
            .Opened()
            .WithLines(
                "postgresql.conf",
                "ssl = on",
                $"ssl_cert_file = '{Certificate}'",
                "ssl_key_file = '/etc/ssl/private/ssl-cert-snakeoil.key'"
            )
            .WithLines(
                "pg_hba.conf",
                "host all +blocked all reject",
                "host all directory all ident",
                "host all all 127.0.0.1/32 scram-sha-256",
                "host shop shop all md5",
                "hostssl all all all scram-sha-256"
            );

    private async Task WaitForLoginAsync(string user, string pattern, string options = "")
    {
        string last = "";
        await Wait.UntilSlowAsync(
            async () => Regex.IsMatch(last = await Pooler.LogInAsync(user, options), pattern),
            () => $"The login of {user} does not give '{pattern}', but: {last}"
        );
    }
}

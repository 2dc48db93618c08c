namespace VersionManager.ServerCases.Postgresql;

/// <summary>PgBouncer gives an empty password to each user that it no longer reads from its file.</summary>
public sealed class PostgresqlPoolerPasswordTests(PostgresqlPoolerPasswordTests.Story story)
    : IClassFixture<PostgresqlPoolerPasswordTests.Story>
{
    [Fact]
    public void Login_AfterAnotherRoleHasSetALongSecret_RejectsAnEmptyPassword() => Assert.False(story.AdmitsEmptySuperuser);

    [Fact]
    public void Login_AfterAnotherRoleHasSetALongSecret_AcceptsTheOwnPassword() => Assert.True(story.AdmitsSuperuser);

    [Fact]
    public void Login_OfTheRoleWithTheLongSecret_RejectsAnEmptyPassword() => Assert.False(story.AdmitsEmptyIntern);

    [Fact]
    public void Login_OfARoleThatHasLostLogin_RejectsAnEmptyPassword() => Assert.False(story.AdmitsEmptyFormerRole);

    public sealed class Story : IAsyncLifetime
    {
        public bool AdmitsEmptyFormerRole { get; private set; }

        public bool AdmitsEmptySuperuser { get; private set; }

        public bool AdmitsSuperuser { get; private set; }

        public bool AdmitsEmptyIntern { get; private set; }

        public async ValueTask InitializeAsync()
        {
            await using Application application = new();
            Guest guest = await application.StartAsync(Psql.Release("1.0", Servers.DebianPostgresql).Opened());
            await guest.SqlAsync("""CREATE ROLE intern LOGIN PASSWORD 'secret'; CREATE ROLE "a ""b" LOGIN PASSWORD 'secret'""");
            var pooler = new PostgresqlPooler(guest);
            await pooler.StartAsync();
            // These logins leave sessions in the pools. PgBouncer hands them out without asking the server again.
            Assert.True(await pooler.AdmitsAsync("postgres", Psql.Password));
            Assert.True(await pooler.AdmitsAsync("intern", "secret"));
            Assert.True(await pooler.AdmitsAsync("a \"b", "secret"));

            await guest.SqlAsync("""ALTER ROLE "a ""b" NOLOGIN""");
            await Wait.UntilSlowAsync(async () => !await pooler.AdmitsAsync("a \"b", "secret"));
            AdmitsEmptyFormerRole = await pooler.AdmitsAsync("a \"b", "");

            string key = Convert.ToBase64String(new byte[32]);
            string secret = $"SCRAM-SHA-256$4096:{new string('A', 2080)}${key}:{key}";
            await guest.SqlAsync($"\\connect - intern\nALTER ROLE intern PASSWORD '{secret}'");
            await Wait.UntilSlowAsync(async () => !await pooler.AdmitsAsync("intern", "secret"));
            AdmitsEmptySuperuser = await pooler.AdmitsAsync("postgres", "");
            AdmitsSuperuser = await pooler.AdmitsAsync("postgres", Psql.Password);
            AdmitsEmptyIntern = await pooler.AdmitsAsync("intern", "");
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}

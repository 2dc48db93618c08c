using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Postgresql;

public sealed class PostgresqlTeardownTests
{
    [Fact]
    public void TeardownDatabase_WhileNewSessionsWrite_FailsNoStatement()
    {
        string teardown = Checkout.PathOf("module/recipes/postgresql/sql/teardown-database.sql");

        string output = Tool.Run(Checkout.OwnPath("Postgresql/drop-publication.sh"), Servers.DebianPostgresql, teardown, "20");

        Assert.Equal("500 publications, no error", output.Trim());
    }
}

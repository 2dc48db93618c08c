using VersionManager.Contracts.Control;
using VersionManager.Recipes.Postgresql.Handovers;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlImportSecretTests
{
    private const string Auto = "/data/postgresql.auto.conf",
        Open = "/etc/postgresql.conf";

    [Theory]
    [InlineData("primary_conninfo", "postgresql://replica:hunter2@n1", Auto, true)]
    [InlineData("primary_conninfo", "postgresql://replica:hunter2@n1", Open, true)]
    [InlineData("archive_command", "upload -u me:hunter2 %p", Auto, true)]
    [InlineData("archive_command", "PASSWORD=hunter2 upload %p", Open, true)]
    [InlineData("ssl_passphrase_command", "echo hunter2", Open, true)]
    [InlineData("app.jwt_secret", "hunter2", Open, true)]
    [InlineData("archive_command", "cp %p /hunter2", Open, false)]
    [InlineData("log_line_prefix", "hunter2", Auto, false)]
    public void Setting_ThatMayHoldAPassword_BecomesASecret(string name, string value, string file, bool isSecret)
    {
        ImportFacts facts = ImportCases.Debian.WithEntry(new(name, value, file, IsServerText: true)) with
        {
            PrivateFiles = [Auto],
        };

        HostPlan plan = facts.Planned();

        Assert.Equal(!isSecret, plan.Files!["postgresql.conf"].Contains("hunter2"));
        Assert.Equal(isSecret ? $"{name} = '{value}'" : null, plan.Secrets!.GetValueOrDefault("POSTGRES_SECRET_CONFIG"));
        Assert.DoesNotContain("hunter2", string.Concat(plan.Changes!));
    }
}

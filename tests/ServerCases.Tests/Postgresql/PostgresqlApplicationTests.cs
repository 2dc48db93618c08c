using System.Text.RegularExpressions;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>
/// Upgrades and rolls back databases that others wrote, if VM_APPLICATIONS is set. Debian has no Pagila, so VM_PAGILA names a
/// folder with pagila-schema.sql and pagila-data.sql of its version 3.1.
/// </summary>
public sealed class PostgresqlApplicationTests(ApplicationStory story) : IClassFixture<ApplicationStory>
{
    [Theory]
    [InlineData("mediawiki")]
    [InlineData("zabbix")]
    [InlineData("pagila")]
    public void Switch_DatabaseOfApplication_KeepsDefinitionsRowsAndResults(string name)
    {
        Assert.SkipWhen(name == "pagila" && ApplicationStory.Pagila == "", "VM_PAGILA does not name a folder with its files.");
        foreach (string moment in (string[])["physical 2.0", "physical 1.0", "logical 2.0", "logical 1.0"])
        {
            Assert.InRange(story[$"{name} before {moment}"].Lines.Length, 501, int.MaxValue);
            Assert.Equal(story[$"{name} before {moment}"].Lines, story[$"{name} after {moment}"].Lines);
        }
    }
}

public sealed partial class ApplicationStory : PostgresqlStory
{
    public static readonly string Pagila = Environment.GetEnvironmentVariable("VM_PAGILA") ?? "";

    private static readonly string[] Names = Pagila == "" ? ["mediawiki", "zabbix"] : ["mediawiki", "zabbix", "pagila"];

    protected override async Task PlayAsync()
    {
        Assert.SkipWhen(
            Environment.GetEnvironmentVariable("VM_APPLICATIONS") is null or "",
            "Set VM_APPLICATIONS=1 to download them."
        );
        Application.Settings["ACCEPT_FINDINGS"] = "StoredLexemes";
        await StartAsync();
        // Guests have their own /tmp.
        string folder = $"/var/tmp/server-cases-{Guid.NewGuid():N}";
        try
        {
            Tool.Run("sh", Checkout.OwnPath("Postgresql/applications/download.sh"), folder, Pagila);
            // MediaWiki's files leave a transaction open.
            foreach (string name in Names)
                await Active.SqlAsync($"CREATE DATABASE {name};\n\\connect {name}\n\\include {folder}/{name}.sql\nCOMMIT;");
        }
        finally
        {
            Tool.Run("rm", "-rf", folder);
        }

        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        await WriteAndSwitchAsync("physical", "2.0", CopyMethod.Physical);
        await WriteAndSwitchAsync("physical", "1.0", CopyMethod.Followed);
        Application.Settings["POSTGRES_COPY_METHOD"] = "logical";
        Application.Settings["POSTGRES_REVERSE_REPLICATION"] = "no";
        await WriteAndSwitchAsync("logical", "2.0", CopyMethod.Logical);
        await WriteAndSwitchAsync("logical", "1.0", CopyMethod.Logical);
    }

    // These lines belong to reverse replication, or differ in every dump.
    [GeneratedRegex(@"^(--|\\(un)?restrict )|vmproxy_cutover|REPLICA IDENTITY FULL|WHEN TAG IN|pg_attver=")]
    private static partial Regex IgnoredLine();

    // PostgreSQL 18 names these constraints.
    [GeneratedRegex(@"CONSTRAINT \w+ (?=NOT NULL)")]
    private static partial Regex NotNullName();

    private async Task WriteAndSwitchAsync(string trip, string version, CopyMethod method)
    {
        foreach (string name in Names)
            await Active.SqlAsync(Psql.Include($"applications/{name}-write.sql"), name);
        await ReadAsync($"before {trip} {version}");
        await SwitchAsync(version, method);
        await ReadAsync($"after {trip} {version}");
    }

    private async Task ReadAsync(string moment)
    {
        foreach (string name in Names)
        {
            string[] dump = await Active.RunAsync([
                $"{Programs.NewerOrDebian}/pg_dump",
                "--host=/tmp/postgresql",
                "--schema-only",
                name,
            ]);
            string[] rows = await Active.SqlAsync(
                Psql.Include($"applications/{name}-read.sql") + Psql.Include("contents.sql"),
                name
            );
            IEnumerable<string> definitions = dump.Where(line => !IgnoredLine().IsMatch(line));
            Record($"{name} {moment}", [.. definitions.Select(line => NotNullName().Replace(line, "")), .. rows]);
        }
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>A switch does not silently change who can connect, what is durable, or what the data means.</summary>
public sealed class PostgresqlConfigurationTests(ConfigurationStory story) : IClassFixture<ConfigurationStory>
{
    [Fact]
    public void Archive_IntoStateFolder_Succeeds() => story.AssertLines("archived inside", "1|f");

    [Fact]
    public void Archive_OutsideTheState_Fails() => story.AssertLines("archived outside", "1|t");

    [Fact]
    public void CreateTablespace_OutsideTheState_Fails() => story.AssertFailed("tablespace", "Permission denied");

    [Theory]
    [InlineData("no pg_hba.conf")]
    [InlineData("ssl changes from 'on' to 'off'")]
    [InlineData("archive_mode changes from 'on' to 'off'")]
    [InlineData("app.token is removed")]
    [InlineData("DateStyle changes from 'ISO, DMY' to 'ISO, MDY'")]
    public void Check_ReleaseLacksTheConfiguration_Refuses(string difference) => story.AssertFailed("refusal", difference);

    [Fact]
    public void Check_HarmlessDifference_IsNoReasonToRefuse() => Assert.DoesNotContain("work_mem", story["refusal"].Text);

    [Theory]
    [InlineData("refusal")]
    [InlineData("accepted")]
    public void Check_CustomSetting_DoesNotShowItsValue(string check) => Assert.DoesNotContain("hidden", story[check].Text);

    [Fact]
    public void Check_ChangesAccepted_OnlyWarns()
    {
        Assert.True(story["accepted"].ExitCode == 0, story["accepted"].Text);
        story.AssertContains("accepted", "pg_hba.conf differs", "lacks \"hostssl all", "work_mem changes from '9MB' to '4MB'");
    }

    [Fact]
    public void Check_DifferenceAppearsAfterRestart_Refuses() =>
        story.AssertFailed("pending", "data_sync_retry changes from 'off' to 'on' after a restart");

    [Fact]
    public void Check_StatedValues_WarnsThatTheRollbackIsRefused() =>
        story.AssertFinding("stated", "RollbackWeakensSettings", "ssl_min_protocol_version");

    [Fact]
    public void Check_StatedValues_WarnsOfTheChange() => story.AssertContains("stated", "DateStyle changes");

    [Fact]
    public void Check_RollbackWeakensAccess_Refuses() =>
        story.AssertFailed("weaker", ": ssl_min_protocol_version changes", "weakens access; state");

    [Theory]
    [InlineData("2.1", "2026-01-02")]
    [InlineData("1.0", "2026-02-01")]
    public void Switch_StatedDateStyle_IsTheTargets(string version, string date) => story.AssertLines(version, date);
}

public sealed class ConfigurationStory : PostgresqlStory
{
    private const string Date = "SELECT '01.02.2026'::date";

    protected override async Task PlayAsync()
    {
        Release configured = Configure(Psql.Release("1.0", Programs.Older));
        await Application.StartWithQuickLoginAsync(configured, Psql.Release("2.0", Programs.NewerOrDebian).Opened());
        await WriteOutsideTheStateAsync();

        Output plain = await Application.CheckAsync("2.0");
        Record("refusal", plain with { Text = plain.LastLine });
        Application.Settings["POSTGRES_ACCEPT_CHANGES"] = "pg_hba.conf, ssl, archive_mode, archive_command, datestyle, app.token";
        Record("accepted", await Application.CheckAsync("2.0"));
        Application.Settings.Clear();
        await Newer.KillAsync();

        await Application.StartWithQuickLoginAsync(
            (configured with { Version = "2.1" })
                .WithVariable("POSTGRES_BIN", Programs.NewerOrDebian)
                .WithLines("postgresql.conf", "datestyle = 'iso, mdy'", "ssl_min_protocol_version = 'TLSv1.3'")
        );
        await CheckPendingSettingAsync(Application["2.1"]);
        Record("stated", (await Application.SwitchAsync("2.1"))["check"]);
        await RecordSqlAsync("2.1", Date);
        Record("weaker", await Application.CheckAsync("1.0"));
        Application.Settings["POSTGRES_ACCEPT_CHANGES"] = "ssl_min_protocol_version";
        await Application.SwitchAsync("1.0");
        await RecordSqlAsync("1.0", Date);
    }

    // PostgreSQL accepts only a key that others cannot read.
    private static Release Configure(Release release)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        return PostgresqlStartTests
            .WithOwnStart(release, "install -m 600 server.key server.crt /tmp && exec recipe/start.sh")
            .Opened()
            .WithLines("server.key", key.ExportPkcs8PrivateKeyPem())
            .WithLines("server.crt", certificate.ExportCertificatePem())
            .WithLines("pg_hba.conf", "hostssl all all all scram-sha-256")
            .WithLines("postgresql.conf", "ssl = on", "ssl_key_file = '/tmp/server.key'", "ssl_cert_file = '/tmp/server.crt'")
            .WithLines("postgresql.conf", "datestyle = 'iso, dmy'", "work_mem = 9MB", "app.token = 'hidden'")
            .WithLines("postgresql.conf", "archive_mode = on", "archive_command = 'cp %p /var/lib/postgresql/%f'");
    }

    // Only the recipe's confinement keeps the server out of /tmp.
    private async Task WriteOutsideTheStateAsync()
    {
        await ArchiveAsync("archived inside", attempts: 1);
        await Active.SqlAsync("ALTER SYSTEM SET archive_command = 'cp %p /tmp/%f'; SELECT pg_reload_conf()");
        await Active.WaitForRowAsync("SELECT 1 WHERE current_setting('archive_command') ~ '/tmp'");
        await ArchiveAsync("archived outside", attempts: 2);
        await Active.SqlAsync("ALTER SYSTEM RESET archive_command; SELECT pg_reload_conf()");

        await Active.RunAsync(["mkdir", "/tmp/space"]);
        await RecordSqlAsync("tablespace", "CREATE TABLESPACE lost LOCATION '/tmp/space'");
    }

    private async Task ArchiveAsync(string name, int attempts)
    {
        await Active.SqlAsync("SELECT pg_logical_emit_message(true, 'a', 'b'); SELECT pg_switch_wal()");
        await Active.WaitForRowAsync($"SELECT 1 FROM pg_stat_archiver WHERE archived_count + failed_count >= {attempts}");
        await RecordSqlAsync(name, "SELECT archived_count, failed_count > 0 FROM pg_stat_archiver");
    }

    private async Task CheckPendingSettingAsync(Guest target)
    {
        const string Own = "/var/lib/postgresql/data/postgresql.conf";
        // The recipe replaces this file once, shortly after the start.
        await Wait.UntilAsync(() =>
            File.ReadAllText(target.PathOf(Own)).Contains("versionmanager-limits", StringComparison.Ordinal)
        );
        await target.RunAsync(["sed", "-i", "$a data_sync_retry = on", Own]);
        Record("pending", await Application.CheckAsync(target.Version));
        await target.RunAsync(["sed", "-i", "$d", Own]);
    }
}

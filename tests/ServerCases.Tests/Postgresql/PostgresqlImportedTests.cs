using System.Security.Cryptography;
using System.Text.Json;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>An imported server follows the host's configuration, and serves what is restored at its data path.</summary>
public sealed class PostgresqlImportedTests : IAsyncLifetime
{
    private const string Home = "/var/lib/postgresql",
        Data = $"{Home}/15/main",
        Etc = "/run/shared/etc",
        Rules = "local all,replication all peer\nhost all all all trust";

    private readonly Application _application = new();

    private Guest Active => _application.Active;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task HostsRules_Edited_ApplyOnEveryVersion()
    {
        await ImportAsync(Etc);
        await RejectAsync(Etc, "a");
        await Active.SqlAsync("SELECT pg_reload_conf()");
        await WaitUntilRejectedAsync("a");

        await _application.StartAsync(Later());
        await _application.SwitchAsync("2.0");
        await WaitUntilRejectedAsync("a");
        await RejectAsync(Etc, "b");
        (await ReloadAsync()).Require("reload");
        await WaitUntilRejectedAsync("b");

        await ShellAsync($"echo nonsense >>{Etc}/pg_hba.conf");
        Assert.Contains("EditedRulesInvalid", (await ReloadAsync()).LastLine);
        await ShellAsync($"sed -i /nonsense/d {Etc}/pg_hba.conf; echo 'map root postgres' >{Etc}/pg_ident.conf");
        (await ReloadAsync()).Require("reload");
        Assert.Equal(["root"], await Active.SqlAsync("SELECT sys_name FROM pg_ident_file_mappings"));

        // As after pg_dropcluster.
        await ShellAsync($"rm -r {Etc}");
        await _application.RestartAsync("2.0");
        await WaitUntilRejectedAsync("b");
        await _application["1.0"].WaitForRowAsync("SELECT 1 FROM pg_hba_file_rules WHERE user_name = '{b}'");
        await _application.SwitchAsync("1.0");
        await WaitUntilRejectedAsync("b");
    }

    [Fact]
    public async Task HostsRules_InTheDataDirectory_FollowSwitchAndRollback()
    {
        await ImportAsync(Data, forwarded: ["10.99.0.1"]);
        await RejectAsync(Data, "a", "10.99.0.1/32");
        await Active.SqlAsync("SELECT pg_reload_conf()");
        await WaitUntilRejectedAsync("a");
        await Active.WaitForRowAsync("SELECT 1 FROM pg_hba_file_rules WHERE address = '169.254.77.1' AND user_name = '{a}'");

        await _application.StartAsync(Later());
        await _application.SwitchAsync("2.0");
        await WaitUntilRejectedAsync("a");
        await RejectAsync(Home, "b");
        await ShellAsync($"echo 'work_mem = 9MB' >>{Home}/postgresql.conf");
        Assert.Contains("work_mem", (await ReloadAsync()).LastLine);
        await WaitUntilRejectedAsync("b");

        await _application.SwitchAsync("1.0");
        await WaitUntilRejectedAsync("b");
        await ShellAsync($"grep 'host all b ' {Data}/pg_hba.conf");
    }

    [Fact]
    public async Task Reload_ReleaseWithOwnRules_FailsAfterAnEditOfTheHosts()
    {
        await ImportAsync(Etc);
        await _application.StartAsync(Later().WithLines("pg_hba.conf", "host replication all all reject"));
        _application.ActiveVersion = "2.0";
        (await ReloadAsync()).Require("reload");

        await RejectAsync(Etc, "postgres");

        Assert.Contains("the release has its own pg_hba.conf", (await ReloadAsync()).LastLine);
        Assert.Equal(["1"], (await Active.TrySqlAtAsync(Active.Node.Address, "SELECT 1")).Lines);
        // As with an image, this guest lacks the mount of the host's /etc.
        _application.Settings["POSTGRES_HOST_FILES"] = _application.Settings["POSTGRES_HOST_FILES"].Replace(Etc, "/etc");
        Assert.Contains("HostFilesNotRead", (await ReloadAsync()).LastLine);
    }

    [Fact]
    public async Task HostsSettings_Edited_ApplyOrFailTheReload()
    {
        await ImportAsync(Etc);
        await ShellAsync($"printf 'work_mem = 9MB\\nmax_connections = 77\\n' >{Etc}/conf.d/site.conf");
        await Active.SqlAsync("SELECT pg_reload_conf()");
        await Active.WaitForRowAsync("SELECT 1 WHERE current_setting('work_mem') = '9MB'");

        await ShellAsync($"echo 'no_such = 1' >{Etc}/conf.d/typo.conf");
        Assert.Contains("unrecognized configuration parameter \"no_such\"", (await ReloadAsync()).LastLine);
        await ShellAsync($"rm {Etc}/conf.d/typo.conf; sed -i /temp_buffers/d {Etc}/postgresql.conf");
        Assert.Matches("temp_buffers.*ALTER SYSTEM", (await ReloadAsync()).LastLine);
        await Active.SqlAsync("ALTER SYSTEM SET temp_buffers = '8MB'");
        (await ReloadAsync()).Require("reload");

        await _application.RestartAsync("1.0");
        Assert.Equal(["77"], await Active.SqlAsync("SHOW max_connections"));
        Guest later = await _application.StartAsync(Later());
        Assert.Equal(["9MB"], await later.SqlAsync("SHOW work_mem"));
    }

    [Fact]
    public async Task HostsSettings_OneRejected_TheOthersOutlastARestart()
    {
        const string Show = "SHOW work_mem; SHOW max_connections; SHOW shared_preload_libraries";
        await ImportAsync(Etc);
        await ShellAsync(
            $"printf 'work_mem = 9MB\\nmax_connections = 77\\nshared_preload_libraries = auto_explain\\n' >{Etc}/conf.d/a.conf"
        );
        (await ReloadAsync()).Require("reload");

        await ShellAsync($"printf 'no_such = 1\\nwork_mem = much\\nshared_preload_libraries = absent\\n' >{Etc}/conf.d/b.conf");
        await _application.RestartAsync("1.0");

        Assert.Equal(["9MB", "77", "auto_explain"], await Active.SqlAsync(Show));
        Output reload = await ReloadAsync();
        Assert.All(["edit of no_such", "edit of work_mem", "library \"absent\""], text => Assert.Contains(text, reload.LastLine));
    }

    [Fact]
    public async Task HostsEdits_ForTheNewerMajorOnly_DoNotHarmTheRollback()
    {
        Assert.SkipWhen(Programs.NewerOrDebian == Programs.Older, "It needs PostgreSQL 18.");
        await ImportAsync(Etc);
        await _application.StartAsync(Later());
        await _application.SwitchAsync("2.0");
        await ShellAsync(
            $"""
            cd {Etc}; mkdir rules; echo 'hostssl all b all reject' >>pg_hba.conf
            printf 'io_method = sync\nwork_mem = 9MB\nsession_preload_libraries = pg_logicalinspect\n' >conf.d/a.conf
            """
        );
        (await ReloadAsync()).Require("reload");
        await _application.RestartAsync("1.0");

        await ShellAsync($"sed -i '1i include_dir rules' {Etc}/pg_hba.conf");
        await RejectAsync(Etc, "/^a");
        (await ReloadAsync()).Require("reload");
        // The reload reaches only the active version. The other one polls the host's files.
        const string Pattern = "SELECT 1 FROM pg_hba_file_rules WHERE user_name = '{/^a}'";
        await _application["1.0"].WaitForRowAsync(Pattern);
        Output check = await _application.CheckAsync("1.0");
        Assert.Matches("TargetRejectsRules.*TargetIgnoresPatterns", check.LastLine);

        await ShellAsync($"sed -i 1,2d {Etc}/pg_hba.conf; sed -i /preload/d {Etc}/conf.d/a.conf");
        (await ReloadAsync()).Require("reload");
        await _application["1.0"].WaitForRowAsync($"SELECT 1 WHERE NOT EXISTS ({Pattern})");
        await _application.SwitchAsync("1.0");
        Assert.Equal(["9MB"], await Active.SqlAsync("SHOW work_mem"));
    }

    [Fact]
    public async Task Restore_OnTheImportedVersion_IsServedOrRefused()
    {
        await ImportAsync(Etc);
        await ShellAsync("$POSTGRES_BIN/pg_basebackup -h /tmp -c fast -N -D /run/shared/base");
        await Active.SqlAsync("INSERT INTO t VALUES (2)");

        await Active.StopAsync();
        await AssertRefusedAsync($"rm -r {Data}/*", "RestoredDataMissing");
        await RestoreAsync($"cp -a /run/shared/base/. {Data}");

        Assert.Equal(["1"], await Active.SqlAsync("TABLE t"));
    }

    [Fact]
    public async Task Restore_OnALaterVersion_IsServedOrRefused()
    {
        await ImportAsync(Etc);
        await _application.StartAsync(Later().WithVariable("POSTGRES_COPY_METHOD", "physical"));
        await _application.SwitchAsync("2.0");
        await _application.FollowUntilAsync();
        await ShellAsync("$POSTGRES_BIN/pg_basebackup -h /tmp -c fast -N -D /run/shared/base");
        await Active.StopAsync();
        await RestoreAsync($"tar -C {Home} -cf /run/shared/path.tar .");
        await _application.FollowUntilAsync();
        await Active.SqlAsync("INSERT INTO t VALUES (2)");
        // What pg_ctl start on the host would run.
        Output second = await Active.TryRunAsync(["sh", "-c", $"$POSTGRES_BIN/postgres -C port -D {Home}/data"]);
        Assert.Contains("VersionManager has taken over", second.Text);
        await ShellAsync("$POSTGRES_BIN/postgres -C port -D /run/shared/base");

        await Active.StopAsync();
        await AssertRefusedAsync($"rm -r {Home}/*", "RestoredDataMissing");
        await AssertRefusedAsync($"echo 12 >{Home}/PG_VERSION", "RestoredOtherMajor");
        await RestoreAsync($"rm -r {Home}/*; tar -C {Home} -xf /run/shared/path.tar");
        Assert.Equal(["1"], await Active.SqlAsync("TABLE t"));
        Assert.Empty(await Active.SqlAsync("SELECT slot_name FROM pg_replication_slots"));
        await _application.FollowUntilAsync(report => report.Message.Contains("was restored", StringComparison.Ordinal));
        Assert.Empty(await Active.LeftoversAsync());

        await Active.StopAsync();
        await AssertRefusedAsync($"cp -a /run/shared/base/. {Home}", "RestoredBesideData");
        await RestoreAsync($"cd {Home}; rm -r data *.json; touch recovery.signal; echo 'restore_command = false' >>*.auto.conf");
        await Active.WaitForRowAsync("SELECT 1 WHERE NOT pg_is_in_recovery()");
        Assert.Contains("archive recovery complete", Active.Log);
        Assert.Equal(["1", "3"], await Active.SqlAsync("INSERT INTO t VALUES (3); TABLE t"));
        (await _application.FollowAsync("unfollow")).Require("follow");
        Assert.Empty(await Active.LeftoversAsync());
    }

    private static Release Later() => ReleaseOf("2.0", Programs.NewerOrDebian);

    private static Release ReleaseOf(string version, string programs) =>
        Psql.Release(version, programs).WithLines("pg_hba.conf", Rules).WithLines("postgresql.conf", "temp_buffers = 9MB");

    // Leaves what an import would, with the host's configuration in a folder.
    private async Task ImportAsync(string folder, string[]? forwarded = null)
    {
        object RuleFile(string name, string text) =>
            new
            {
                Path = $"{folder}/{name}",
                Digest = Convert.ToHexStringLower(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(text))),
            };
        _application.Settings["POSTGRES_HOST_SOCKETS"] = "/tmp";
        _application.Settings["POSTGRES_HOST_FILES"] = JsonSerializer.Serialize(
            new
            {
                Data,
                Config = $"{folder}/postgresql.conf",
                Rules = RuleFile("pg_hba.conf", Rules),
                Maps = RuleFile("pg_ident.conf", ""),
                Forwarded = forwarded ?? [],
            }
        );
        _application.Add(ReleaseOf("1.0", Programs.Older).WithVariable("PGDATA", Data) with { State = [Home, Data] });
        await RestoreAsync(
            $"""
            $POSTGRES_BIN/initdb -N --encoding=UTF8 --locale=C.UTF-8 {Data}
            mkdir -p /run/shared/sockets {folder}/conf.d; cd {folder}
            echo '{Rules}' >pg_hba.conf; : >pg_ident.conf
            printf "temp_buffers = 9MB\ninclude_dir 'conf.d'\n" >>postgresql.conf
            """
        );
        await Active.SqlAsync("CREATE USER a; CREATE USER b; CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
    }

    private Task<string[]> ShellAsync(string script) => Active.RunAsync(["bash", "-ec", script]);

    private Task<Output> ReloadAsync() => Active.TryRunAsync(["recipe/reload.sh"]);

    private Task<string[]> RejectAsync(string folder, string user, string address = "all") =>
        ShellAsync($"sed -i '1i host all {user} {address} reject' {folder}/pg_hba.conf");

    private Task WaitUntilRejectedAsync(string user) =>
        Wait.UntilSlowAsync(
            async () => (await Active.TrySqlAtAsync(Active.Node.Address, "SELECT", user)).Text.Contains("pg_hba.conf rejects"),
            () => $"{user} is admitted. {Active.Log}"
        );

    private async Task RestoreAsync(string script)
    {
        await Active.StartEmptyAsync();
        await ShellAsync(script);
        await _application.StartAsync(Active);
    }

    private async Task AssertRefusedAsync(string script, string id) =>
        Assert.Contains(id, (await Assert.ThrowsAsync<CommandException>(() => RestoreAsync(script))).Output.LastLine);
}

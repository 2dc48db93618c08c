namespace VersionManager.ServerCases.Postgresql;

/// <summary>A server does not start with a configuration that would lose data, or change who can connect.</summary>
public sealed class PostgresqlStartTests
{
    private static Release Plain => Psql.Release("1.0", Programs.Older);

    /// <summary>A release with its own start script has no read-only root and no loopback clients.</summary>
    public static Release WithOwnStart(Release release, string command) =>
        release with
        {
            Start = ["/bin/sh", "-c", command],
            ReadOnlyRoot = false,
            LoopbackClients = false,
        };

    [Fact]
    public Task Start_WalOutsideTheState_Fails() =>
        AssertRefusedAsync(Plain.WithVariable("POSTGRES_INITDB_ARGS", "-X /tmp/wal"), "The WAL folder (/tmp/wal) is outside");

    [Fact]
    public Task Start_DataDirectoryOutsideTheState_Fails() =>
        AssertRefusedAsync(
            Plain.WithLines("postgresql.conf", "data_directory = '/var/tmp'"),
            "data_directory (/var/tmp) is outside"
        );

    [Fact]
    public Task Start_WithHbaFile_Fails() =>
        AssertRefusedAsync(
            Plain.WithLines("postgresql.conf", "hba_file = '/etc/postgresql/15/main/pg_hba.conf'"),
            "which the recipe would ignore"
        );

    [Fact]
    public Task Start_CopiedDataDirectoryWithRules_Fails() =>
        AssertRefusedAsync(
            WithOwnStart(Plain.Opened(), "$POSTGRES_BIN/initdb -N -A trust $VM_STATE/data; exec recipe/start.sh"),
            "would ignore the rules in"
        );

    [Fact]
    public Task Start_ListensOnlyOnTheGuestsLoopback_Fails() =>
        AssertRefusedAsync(
            WithOwnStart(Plain, "exec recipe/start.sh").WithLines("postgresql.conf", "listen_addresses = 'localhost'"),
            "no client reaches a guest's loopback"
        );

    [Fact]
    public async Task Start_WithoutListenAddresses_AdmitsOnlyLocalClients()
    {
        await using var application = new Application();
        Guest server = await application.StartAsync(Plain);

        Assert.Contains("Connection refused", (await server.TrySqlAtAsync(server.Node.Address, "SELECT 1")).Text);
        Assert.Equal(["1"], (await server.TrySqlAtAsync("127.0.0.1", "SELECT 1")).Lines);
    }

    [Fact]
    public async Task Switch_ThatWouldCloseTheServerUnasked_IsRefused()
    {
        await using var application = new Application();
        await application.StartAsync(Plain.Opened(), Plain with { Version = "2.0" });

        CommandException error = await Assert.ThrowsAsync<CommandException>(() => application.SwitchAsync("2.0"));

        Assert.Contains("Add listen_addresses = '*' to its postgresql.conf.", error.Output.Text);
    }

    [Fact]
    public async Task Start_WithoutRulesOrLogFolder_RequiresThePassword()
    {
        await using var application = new Application();
        Guest server = await application.StartAsync(
            Plain.Opened().WithLines("postgresql.conf", "logging_collector = on", "log_directory = '/var/log/postgresql'")
        );

        Output wrong = await server.TrySqlAtAsync(server.Node.Address, "SELECT 1", password: "wrong");

        Assert.Contains("password authentication failed", wrong.Text);
        Assert.Equal(["1"], (await server.TrySqlAtAsync(server.Node.Address, "SELECT 1")).Lines);
    }

    [Fact]
    public async Task Start_RulesForTheHostsEarlierAddress_ApplyToLoopback()
    {
        await using var application = new Application();
        Guest server = await application.StartAsync(
            Plain.WithLines("pg_hba.conf", "host all shop 169.254.77.1/32 trust # local", "host all all all reject")
        );
        await server.SqlAsync("CREATE USER shop; CREATE USER other");

        Assert.Equal(["127.0.0.1"], (await server.TrySqlAtAsync("127.0.0.1", "SELECT inet_client_addr()", "shop")).Lines);
        Assert.Contains("pg_hba.conf rejects", (await server.TrySqlAtAsync("127.0.0.1", "SELECT", "other")).Text);
    }

    private static async Task AssertRefusedAsync(Release release, string reason)
    {
        await using var application = new Application();

        CommandException error = await Assert.ThrowsAsync<CommandException>(() => application.StartAsync(release));

        Assert.Contains(reason, error.Output.LastLine);
    }
}

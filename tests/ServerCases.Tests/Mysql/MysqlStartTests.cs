namespace VersionManager.ServerCases.Mysql;

public sealed class MysqlStartTests
{
    [Theory]
    [InlineData("default_authentication_plugin", "x")]
    [InlineData("innodb_undo_directory", "/x/y")]
    public async Task Start_UnusableOption_FailsWithItsName(string name, string value)
    {
        Release release = MysqlClient.Oracle("2.0", $"{name}={value}");
        await using var application = new Application();

        CommandException error = await Assert.ThrowsAsync<CommandException>(() => application.StartAsync(release));

        Assert.Contains(name, error.Output.LastLine, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_NewServer_AdmitsRootOnlyFromTheNode()
    {
        await using var application = new Application();
        Guest guest = await application.StartAsync(MysqlClient.Mariadb("1.0").WithVariable("MYSQL_ROOT_HOST", ""));
        string[] client = ["mariadb", "--no-defaults", "-uroot", "-NBe", "SELECT CURRENT_USER"];

        Assert.Equal(["root@127.0.0.1"], await guest.RunAsync([.. client, "--host=127.0.0.1"]));
        Assert.NotEqual(0, (await guest.TryRunAsync([.. client, $"--host={guest.Node.Address}"])).ExitCode);
    }

    [Fact]
    public async Task Start_OldMariadb_IsRefused()
    {
        await using var application = new Application();
        Guest guest = application.Add(MysqlClient.Mariadb("1.0").WithVariable("MYSQL_BIN", "/tmp"))[0];
        await guest.StartEmptyAsync();
        await guest.RunAsync(
            ["sh", "-c", "cat >/tmp/mysqld && chmod +x /tmp/mysqld"],
            "#!/bin/sh\necho mysqld Ver 10.5.29-MariaDB-0+deb11u1 for debian-linux-gnu\n"
        );

        Output start = await guest.TryRunAsync([.. guest.Release.Start]);

        Assert.NotEqual(0, start.ExitCode);
        Assert.Contains(start.Findings, finding => finding.Id == "UnsupportedVersion");
    }
}

using System.Diagnostics;
using System.Globalization;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Tests.Mysql;

public sealed class MariaDbFullDiskTests : IDisposable
{
    // Starts the server a second time after it has been killed.
    private const string Script = """
        exec >"$0/log" 2>&1
        mkdir "$0/disk" && mount -t tmpfs -o size=64m tmpfs "$0/disk" || exit
        options="--no-defaults --user=root --datadir=$0/disk/data --innodb-log-file-size=8M"
        mariadb-install-db $options --rpm --skip-test-db --auth-root-authentication-method=normal || exit
        for run in 1 2; do /usr/sbin/mariadbd $options --skip-networking --socket="$0/$run" --pid-file="$0/pid"; done
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("vmrecipe-mariadb-");
    private readonly Process _shell;

    public MariaDbFullDiskTests() => _shell = Process.Start("unshare", ["-rm", "sh", "-c", Script, $"{_folder}"]);

    public void Dispose()
    {
        _shell.Kill(entireProcessTree: true);
        _shell.WaitForExit();
        _shell.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("SET GLOBAL gtid_slave_pos = '0-1-5'")]
    [InlineData("TRUNCATE shop.orders")]
    public void Statement_ThatCannotCreateItsFile_LeavesAServerThatSurvivesACrash(string statement)
    {
        using (Session session = Open(run: 1))
        {
            session.Execute("CREATE DATABASE shop; CREATE TABLE shop.orders (id INT)");
            string filler = $"/proc/{_shell.Id}/root{_folder}/disk/filler";
            Assert.Throws<IOException>(() => File.WriteAllBytes(filler, new byte[64 << 20]));
            Assert.Throws<HookException>(() => session.Execute(statement));
            File.Delete(filler);
            session.Execute($"{statement}; INSERT INTO shop.orders VALUES (7)");
            using var server = Process.GetProcessById(
                int.Parse(File.ReadAllText($"{_folder}/pid"), CultureInfo.InvariantCulture)
            );
            server.Kill();
        }

        using Session recovered = Open(run: 2);

        Assert.Equal("7", recovered.Value("SELECT id FROM shop.orders"));
    }

    private Session Open(int run)
    {
        string socket = $"{_folder}/{run}";
        Waiting.Until(() => File.Exists(socket) || _shell.WaitForExit(50), TimeSpan.FromMinutes(2), "MariaDB has not started");
        Assert.False(_shell.HasExited, File.ReadAllText($"{_folder}/log"));
        return new(
            "MariaDB",
            new()
            {
                Server = socket,
                ConnectionProtocol = MySqlConnectionProtocol.UnixSocket,
                UserID = "root",
                Pooling = false,
                ConnectionTimeout = 120,
            }
        );
    }
}

using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlDataExchangeTests : IDisposable
{
    private readonly StateFolder _state = new(Directory.CreateTempSubdirectory("vmrecipe-").FullName);

    public void Dispose() => Directory.Delete(_state.Data, recursive: true);

    // The folders are those of the files old1, old2, new1 and new2 at the crash.
    [Theory]
    [InlineData(".. .. build build", "old")]
    [InlineData(".. .. complete complete", "new")]
    [InlineData("replaced .. complete complete", "new")]
    [InlineData("replaced replaced installing installing", "new")]
    [InlineData("replaced replaced .. installing", "new")]
    [InlineData("reverting reverting .. ..", "old")]
    [InlineData("restoring restoring tmp tmp", "old")]
    public void Recover_AfterACrash_LeavesOneWholeCopy(string folders, string expected)
    {
        foreach ((string folder, string file) in folders.Split(' ').Zip(["old1", "old2", "new1", "new2"]))
            File.WriteAllText(Path.Join(Directory.CreateDirectory(_state[folder]).FullName, file), "");
        File.WriteAllText(Path.Join(_state.Data, "ca.pem"), "");

        new DataExchange(_state).Recover();

        Assert.Equal(
            ["ca.pem", $"{expected}1", $"{expected}2"],
            Directory.GetFiles(_state.Data).Select(Path.GetFileName).Order()
        );
    }

    [Fact]
    public void Recover_WithLogsInAnotherFolder_MovesOnlyThoseAway()
    {
        string folder = Directory.CreateDirectory(_state["log"]).FullName;
        string[] logs = ["bin-vmproxy.000001", "bin.000001", "bin.000001.idx", "bin.index", "bin.state"],
            others = ["bin.log", "error.log", "slow.000001"];
        Array.ForEach([.. logs, .. others], file => File.WriteAllText(Path.Join(folder, file), ""));
        StateFolder.Save(_state.Logs, new Dictionary<string, string> { ["log_bin"] = $"{folder}/bin" });
        Directory.CreateDirectory(_state["complete"]);

        new DataExchange(_state).Recover();

        Assert.Equivalent(others, Directory.GetFiles(folder).Select(Path.GetFileName), strict: true);
        Assert.Equivalent(logs, Directory.GetFiles($"{folder}/.vmproxy-replaced").Select(Path.GetFileName), strict: true);
    }

    [Fact]
    public void Revert_WithLogsInAnotherFolder_BringsThePreviousOnesBack()
    {
        string folder = Directory.CreateDirectory(_state["log"]).FullName;
        File.WriteAllText($"{folder}/bin.000007", "");
        StateFolder.Save(_state.Logs, new Dictionary<string, string> { ["log_bin"] = $"{folder}/bin" });
        var exchange = new DataExchange(_state);
        Directory.CreateDirectory(exchange.Build);
        exchange.Install();
        File.WriteAllText($"{folder}/bin.000001", "");

        exchange.Revert();

        Assert.Equal(["bin.000007"], Directory.GetFiles(folder).Select(Path.GetFileName));
    }
}

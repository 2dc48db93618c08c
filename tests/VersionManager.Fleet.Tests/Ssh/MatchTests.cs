using System.Diagnostics;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Tests.Ssh;

/// <summary>The sections of ssh_config(5).</summary>
public sealed class MatchTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("vm-match-");

    [Theory]
    [InlineData("Match all")]
    [InlineData("Match !all")]
    [InlineData("Match host n1.example")]
    [InlineData("Match host=n1.example")]
    [InlineData("Match host n1")]
    [InlineData("Match originalhost n1")]
    [InlineData("Match !originalhost n1")]
    [InlineData("Match host *.example,!n1.*")]
    [InlineData("Match !host *.org user ops,root")]
    [InlineData("Match host *.example user root")]
    [InlineData("Match user root", "root")]
    [InlineData("Match localuser %USER")]
    [InlineData("Match !localuser %USER")]
    [InlineData("Match host n1.example\nHostName n2\nUser root")]
    [InlineData("Match host *.org\nInclude %INCLUDED")]
    [InlineData("Match host *.example\nInclude %INCLUDED")]
    public async Task Resolve_Section_AppliesWhereItDoesForSsh(string section, string user = "ops")
    {
        string included = Write("included", "Host *\nPort 1111");
        string config = Write(
            "config",
            $"""
            Host n1
            HostName %h.example
            {section.Replace("%USER", Environment.UserName).Replace("%INCLUDED", included)}
            Port 2222
            """
        );

        SshHostSettings settings = SshConfig.Load(config).Resolve("n1", user);

        using Process ssh = Process.Start(
            new ProcessStartInfo("ssh", ["-G", "-T", "-F", config, "-l", user, "n1"]) { RedirectStandardOutput = true }
        )!;
        string expected = await ssh.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"\nport {settings.Port}\n", expected, StringComparison.Ordinal);
        Assert.Contains($"\nhostname {settings.HostName}\n", expected, StringComparison.Ordinal);
    }

    [Fact]
    public void Resolve_CriterionWithoutValue_IsRefused()
    {
        string config = Write("config", "Match host\nPort 2222");

        FormatException error = Assert.Throws<FormatException>(() => SshConfig.Load(config).Resolve("n1"));

        Assert.StartsWith($"{config}:1: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connect_SshRejectsTheFile_ErrorNamesTheReasonAndSkippedSections()
    {
        string config = Write(
            "config",
            """
            HostName 127.0.0.1
            Match host 127.* exec true
            Port 22
            Match host *.org exec true
            Port 22
            Match final all
            Ciphers aes256-ctr
            NoSuchKeyword yes
            """
        );

        NodeException error = await Assert.ThrowsAsync<NodeException>(() =>
            NodeConnection.OpenAsync(
                "n1",
                new NodeConnectOptions { ConfigurationFile = config, Port = 1 },
                TestContext.Current.CancellationToken
            )
        );

        Assert.Contains($" at {config}:2 was ignored", error.Message, StringComparison.Ordinal);
        Assert.Contains("nosuchkeyword", error.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private string Write(string name, string text)
    {
        string path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text + "\n");
        return path;
    }
}

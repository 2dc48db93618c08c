using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Tests.Ssh;

/// <summary>The choice of the agent. Opening a named pipe needs Windows, and is not tested.</summary>
public sealed class AgentAddressTests
{
    private const string OpenSsh = @"\\.\pipe\openssh-ssh-agent",
        Other = @"\\.\pipe\other";

    [Theory]
    [InlineData(true, null, null, OpenSsh)]
    [InlineData(true, null, "", OpenSsh)]
    [InlineData(true, "SSH_AUTH_SOCK", null, OpenSsh)]
    [InlineData(true, null, "//./pipe/other", Other)]
    [InlineData(true, "none", Other, null)]
    [InlineData(true, "$UNSET", null, null)]
    [InlineData(true, Other, OpenSsh, Other)]
    [InlineData(true, @"\\\\.\\PIPE\\other", null, Other)]
    [InlineData(true, @"\.\pipe\other", null, Other)]
    [InlineData(true, "C:/agent.sock", null, "C:/agent.sock")]
    [InlineData(false, null, null, null)]
    [InlineData(false, null, "/./pipe/agent", "/./pipe/agent")]
    public void Of_SettingAndVariable_ChoosesTheAgent(bool isWindows, string? setting, string? socket, string? expected) =>
        Assert.Equal(
            expected,
            AgentAddress.Of(setting, path => path, name => name == "SSH_AUTH_SOCK" ? socket : null, isWindows)
        );

    [Theory]
    [InlineData(Other, true)]
    [InlineData("OTHER", true)]
    [InlineData(OpenSsh, false)]
    [InlineData("missing/agent.1", false)]
    public void Exists_ListOfPipes_FindsOnlyARunningAgent(string address, bool expected) =>
        Assert.Equal(expected, AgentAddress.Exists(address, [Other]));
}

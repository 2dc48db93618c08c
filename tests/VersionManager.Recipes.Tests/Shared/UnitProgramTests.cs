using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class UnitProgramTests
{
    [Theory]
    [InlineData("ExecStart=/usr/bin/db /etc/db-%i.conf $ARGS", "/opt/9/bin/db /etc/db-%i.conf $ARGS --new")]
    [InlineData("ExecStart=/old/db\r\nExecStart=\r\n  ExecStart = -/usr/bin/db --new\r\n", "-/opt/9/bin/db --new")]
    [InlineData("ExecStart=/usr/bin/db \\\n# a comment\n--a \"b c\"", "/opt/9/bin/db  --a \"b c\" --new")]
    [InlineData(
        "ExecStart=/bin/sh -c \"/usr/bin/check; \\\nexec /usr/sbin/db $A\"",
        "/bin/sh -c \"/usr/bin/check;  exec /opt/9/bin/db $A --new\""
    )]
    public void Override_Command_ChangesOnlyTheProgramAndAddsArguments(string unit, string expected) =>
        Assert.Equal($"ExecStart={expected}", Override(unit, notifies: true)[^1]);

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Override_NotifyingUnit_WaitsOnlyForAProgramThatNotifies(bool notifies, int expected) =>
        Assert.Equal(expected, Override("Type=notify\nExecStart=/usr/bin/db", notifies).Count("Type=exec"));

    [Fact]
    public void Override_UnitThatLimitsExecutables_AllowsTheProgramAndItsLibraries() =>
        Assert.Contains(
            "ExecPaths=/opt/9/bin/db -/opt/9/lib -/opt/9/lib64",
            Override("ExecStart=/usr/bin/db\nNoExecPaths=/", notifies: true)
        );

    [Theory]
    [InlineData("ExecStart=/usr/bin/db", "/opt/db", true)]
    [InlineData("ExecStart=/usr/bin/db", "/home/ops/db", false)]
    [InlineData("ExecStart=/usr/local/bin/start-db", "/opt/db", false)]
    [InlineData("ExecStart=/bin/sh -c '/usr/bin/db --check && /usr/bin/db'", "/opt/db", false)]
    public void CanRun_WrapperOrHiddenFolder_IsFalse(string unit, string program, bool expected) =>
        Assert.Equal(expected, new UnitProgram(unit, ["db"]).CanRun(program));

    private static string[] Override(string unit, bool notifies) =>
        [.. new UnitProgram(unit, ["db"]).Override("/opt/9/bin/db", ["--new"], notifies)];
}

using VersionManager.TestNetwork;

namespace VersionManager.Recipes.Tests;

public sealed class ProgramTests
{
    [Theory]
    [InlineData("VM_CHECKED=1", "check", "0")]
    [InlineData("VM_PHASE=check", "check", "1")]
    [InlineData("VM_CHECKED=1", "copy", "1")]
    public void Hook_WithoutServers_SucceedsOnlyAsARepeatedCheck(string variable, string command, string status)
    {
        const string Script = """env "$1" dotnet "$0" postgresql "$2" >/dev/null 2>&1; printf $?""";

        Assert.Equal(status, Tool.Run("sh", "-c", Script, $"{AppContext.BaseDirectory}vmrecipe.dll", variable, command));
    }
}

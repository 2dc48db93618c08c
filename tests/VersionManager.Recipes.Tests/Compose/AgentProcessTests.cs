using VersionManager.Compose.Driving;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests.Compose;

public sealed class AgentProcessTests
{
    [Fact]
    public void Call_AgentAsksForAnActionOutsideACopy_Fails()
    {
        const string Script = """s/.*"marker":"\([0-9a-f]*\)".*/\1{"needs":"StopSource"}/""";
        using var agent = new AgentProcess(Host.Command("sed", "--unbuffered", Script), _ => [], _ => { });

        HookException error = Assert.Throws<HookException>(() =>
            agent.Call(AgentCommand.Precopy, stop: TestContext.Current.CancellationToken)
        );

        Assert.Contains("StopSource outside a copy", error.Message, StringComparison.Ordinal);
    }
}

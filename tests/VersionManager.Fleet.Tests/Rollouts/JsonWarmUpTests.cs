using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class JsonWarmUpTests
{
    // The cmdlet does not wait for it, so a type without metadata would go unnoticed there.
    [Fact]
    public async Task Run_TwiceAtOnce_FindsEveryType() =>
        Assert.Null(await Record.ExceptionAsync(() => Task.WhenAll(JsonWarmUp.RunAsync(), JsonWarmUp.RunAsync())));
}

using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Tests.Hosting;

public sealed class HookOutputTests
{
    [Theory]
    [InlineData(" [UnloggedTables]", "x... [UnloggedTables]")]
    [InlineData(" [two words]", "x...")]
    public void Report_LongWarning_KeepsOnlyAFindingsId(string end, string expected)
    {
        CheckReport report = HookOutput.Report(new(0, $"warning: {new string('x', 2000)}{end}\n", false));

        Assert.EndsWith(expected, Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Report_PlanLines_BecomeFacts() =>
        Assert.Equal(
            [new("pause", "Copies t.")],
            HookOutput.Report(new(0, "plan: pause Copies t.\nplan: other x\nplan: copy\nAll.\n")).Facts
        );
}

using VersionManager.Contracts.Comparisons;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Tests.Settings;

public class ComparisonRedactionTests
{
    [Theory]
    [InlineData("a hunter2-secret b", "a *** b")]
    [InlineData("a ***-secret, hunter2*** or ***er2-s*** b", "a ******, *** or ****** b")]
    [InlineData("…r2-secret and hunter2-s…", "…*** and …")]
    [InlineData("\u001b[2J\n", @"\u001b[2J\u000a")]
    public void Apply_RemovesSecretsAndControlCharacters(string text, string expected)
    {
        ResponseDifference difference = new(text, text, 1, [new DifferenceExample(text, text, null)]);
        var info = new ComparisonInfo("id", new Version(2, 0), default, [difference], [new NoisyField(text, text, "reason")]);

        ComparisonInfo clean = ComparisonRedaction.Apply(info, new Redactor(["hunter2-secret"]));

        Assert.Equal((expected, expected), (clean.Differences[0].Route, clean.Differences[0].Field));
        Assert.Equal(new DifferenceExample(expected, expected, null), clean.Differences[0].Examples[0]);
        Assert.Equal(new NoisyField(expected, expected, "reason"), clean.Noise[0]);
    }
}

using VersionManager.Contracts.Shadows;

namespace VersionManager.Contracts.Tests;

public sealed class OutboundRuleTests
{
    [Theory]
    [InlineData("tcp/5432", "tcp/5432")]
    [InlineData(" UDP/53 ", "udp/53")]
    [InlineData("10.0.0.5:5432", "tcp/10.0.0.5/32:5432")]
    [InlineData("udp/10.0.0.0/24:53", "udp/10.0.0.0/24:53")]
    [InlineData("0.0.0.0/0:443", "tcp/0.0.0.0/0:443")]
    public void Parse_ADestination_GivesItsCanonicalForm(string text, string expected) =>
        Assert.Equal(expected, OutboundRule.Parse(text).ToString());

    [Theory]
    [InlineData("")]
    [InlineData("10.0.0.5")]
    [InlineData("db.example.com:5432")]
    [InlineData("10.5:80")]
    [InlineData("010.0.0.5:80")]
    [InlineData("10.0.0.5/24:80")]
    [InlineData("10.0.0.0/33:80")]
    [InlineData("10.0.0.5:0")]
    [InlineData("[::1]:80")]
    [InlineData("icmp/10.0.0.5:1")]
    public void Parse_AnythingElse_IsRefused(string text) => Assert.Throws<FormatException>(() => OutboundRule.Parse(text));
}

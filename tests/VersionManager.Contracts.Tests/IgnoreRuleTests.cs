using VersionManager.Contracts.Comparisons;

namespace VersionManager.Contracts.Tests;

public class IgnoreRuleTests
{
    [Theory]
    [InlineData("$.meta.*", "$.meta.a.b", "$.metadata.a")]
    [InlineData("$..requestId", "$.a[*].requestId", "$.a.requestIds")]
    [InlineData("requestId", "$.requestId", "header:requestId")]
    [InlineData("$.items[*].tax", "$.items[*].tax", "$.items.tax")]
    [InlineData("$..a..b", "$.x.a.y.b", "$.b.a")]
    [InlineData("$['a. b']", "$['a. b']", "$.a")]
    [InlineData("header:x-debug-*", "header:X-Debug-Id", "header:X-Id")]
    [InlineData("status", "status", "$.status")]
    [InlineData("body", "$.a", "status")]
    public void Covers_MatchesOnlyItsFields(string text, string covered, string other)
    {
        IgnoreRule rule = IgnoreRule.Parse(text);

        Assert.True(rule.Covers(covered));
        Assert.False(rule.Covers(other));
    }

    [Theory]
    [InlineData("get /stats *", "GET", "/stats", true)]
    [InlineData("GET /stats *", "POST", "/stats", false)]
    [InlineData("GET /stats *", "GET", "/stats/x", false)]
    [InlineData("/orders/{number} eta", "PUT", "/orders/{id}", true)]
    [InlineData("* /admin/* *", "GET", "/admin/a/b", true)]
    public void AppliesTo_MatchesMethodAndPath(string text, string method, string path, bool expected) =>
        Assert.Equal(expected, IgnoreRule.Parse(text).AppliesTo(method, path));

    [Theory]
    [InlineData("", "no field")]
    [InlineData("GET /stats", "no field")]
    [InlineData("GET /stats?a=1 *", "query")]
    [InlineData("$.items[0]", "brackets")]
    [InlineData("$.a.", "its end")]
    [InlineData("a, b", "', b'")]
    [InlineData("header:", "name")]
    public void Parse_Malformed_QuotesTheRuleAndSaysWhy(string text, string reason)
    {
        string message = Assert.Throws<FormatException>(() => IgnoreRule.Parse(text)).Message;

        Assert.Contains($"'{text}'", message);
        Assert.Contains(reason, message);
    }
}

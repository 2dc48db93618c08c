using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Comparison.Findings;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Credentials;
using VersionManager.GatewayService.Journaling;

namespace VersionManager.GatewayService.Tests.Credentials;

/// <summary>The journal and the examples of a comparison hide the same credentials.</summary>
public sealed class CredentialTests
{
    private const string Secret = "Zq7hidden";

    [Theory]
    [InlineData($$"""{"cardNumber":"{{Secret}}"}""")]
    [InlineData($$"""{"userPin":["{{Secret}}"]}""")]
    [InlineData($$"""{"PHPSESSID":"{{Secret}}"}""")]
    [InlineData($$"""{"signingKey":"{{Secret}}"}""")]
    [InlineData($$"""{"a":"{\"totp\":\"{{Secret}}\"}"}""")]
    [InlineData($$"""{"a":"bearer {{Secret}}"}""")]
    [InlineData($$"""{"a":"Basic {{Secret}}"}""")]
    [InlineData($$"""{"a":"<pin>{{Secret}}</pin>"}""")]
    [InlineData($$"""{"a":"card number: {{Secret}}"}""")]
    [InlineData($$"""{"a":"/back?n=1&code={{Secret}}"}""")]
    [InlineData($$"""{"a":"db://u:{{Secret}}@h"}""")]
    [InlineData($$"""{"a":"eyJhbGciOiJub25lIn0.{{Secret}}"}""")]
    [InlineData($$"""{"a":"-----BEGIN PRIVATE KEY-----\n{{Secret}}"}""")]
    [InlineData($"user[password]={Secret}")]
    [InlineData($"%70wd={Secret}")]
    [InlineData($"next=%2F%3Ftoken%3D{Secret}")]
    public void Response_WithACredential_LosesItInBoth(string body) => AssertHidden("/", [], body);

    [Theory]
    [InlineData($"/a?key={Secret}")]
    [InlineData($"/a?pw={Secret}")]
    [InlineData($"/a/token={Secret}/b")]
    [InlineData($"/a?debug={Secret}&sid={Secret}")]
    public void Target_WithACredential_LosesItAndItsEchoInBoth(string target) => AssertHidden(target, [], Secret);

    [Theory]
    [InlineData("Authorization", "Basic dTpacTdoaWRkZW4=")]
    [InlineData("Cookie", $"a=b; PHPSESSID={Secret}")]
    [InlineData("X-Functions-Key", Secret)]
    [InlineData("X-Totp", Secret)]
    public void Header_WithACredential_LosesItAndItsEchoInBoth(string name, string value) =>
        AssertHidden("/", [new(name, value)], Secret);

    [Theory]
    [InlineData("X-Client-Cert", Secret)]
    [InlineData("X-Debug", $"Bearer {Secret}; token=other")]
    public void Header_ThatIsPrivate_IsHiddenInBoth(string name, string value)
    {
        Assert.DoesNotContain(Secret, JournalRedaction.Header(name, value) ?? "");
        Assert.DoesNotContain(Secret, Example("/", [], new($"header:{name}", null, value)));
    }

    [Fact]
    public void Journal_KeepsTheDataThatARepairNeeds()
    {
        const string Target = "/tokens:revoke/9f86d081884c7d65",
            Body = """{"key":"order-1234","author":"Basic subscription","assessment":"a/Pw==","code":"9f86d081884c7d65"}""";

        JournalWrite write = Record(Target, [new("Idempotency-Key", "order-1234")], Body);

        Assert.Equal((Target, Body), (write.Target, write.Response.Body));
        Assert.Equal("order-1234", write.Request.Headers["idempotency-key"]);
    }

    private static void AssertHidden(string target, KeyValuePair<string, StringValues>[] headers, string body)
    {
        Assert.DoesNotContain(Secret, JsonSerializer.Serialize(Record(target, headers, body), JournalJson.Default.JournalWrite));
        Assert.DoesNotContain(Secret, Example(target, headers, new("body", null, body)));
    }

    private static JournalWrite Record(string target, KeyValuePair<string, StringValues>[] headers, string body)
    {
        var response = new CapturedMessage(
            [new("Content-Type", "application/x-www-form-urlencoded")],
            new CapturedBody(Encoding.UTF8.GetBytes(body), IsComplete: true)
        );
        return new CapturedWrite(default, "POST", target, [], null, new(headers, null), response).ToRecord().Write!;
    }

    private static string Example(string target, KeyValuePair<string, StringValues>[] headers, FieldDifference difference) =>
        new CredentialFilter("POST", target, new KnownCredentials(target, [], headers, Doubt.Mask))
            .Describe(difference)
            .ToString();
}

using System.IO.Compression;
using System.Text;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Journaling;

namespace VersionManager.GatewayService.Tests.Journaling;

public sealed class RedactionTests
{
    private const string Form = "application/x-www-form-urlencoded";

    [Theory]
    [InlineData("", """{"author":"é","shipping":1.50,"key":2}""", """{"author":"é","shipping":1.50,"key":2}""")]
    [InlineData(
        "",
        """[{"a":{"Pass\u0077ord":{"x":[1]},"userPin":12}}]""",
        """[{"a":{"Pass\u0077ord":"***","userPin":"***"}}]"""
    )]
    [InlineData("", """{"a":"{\"token\":\"s\"}","b":"db://u:s@h"}""", """{"a":"***","b":"***"}""")]
    [InlineData("", """{"password":"s",}""", null)]
    [InlineData(Form, """{"api_key":"s"}""", """{"api_key":"***"}""")]
    [InlineData(Form, "user%5Bpassword%5D=s&code=7&next=%2F%3Ftoken%3Ds", "user%5Bpassword%5D=***&code=7&next=***")]
    [InlineData("text/xml", "<password>s</password>", null)]
    [InlineData("text/xml", "<pin>1234</pin>", null)]
    [InlineData("text/xml", "<net>100</net>", "<net>100</net>")]
    [InlineData("application/octet-stream", "a\u0001b", null)]
    public void Body_LosesOnlyItsCredentials(string type, string body, string? expected) =>
        Assert.Equal(expected, Store(type, Encoding.UTF8.GetBytes(body), isComplete: true).Body);

    [Fact]
    public void Response_ThatEchoesTheRequestsCredentials_LosesThemAndKeepsItsIds()
    {
        var request = new CapturedMessage(
            [new("Authorization", "Bearer first-value"), new("Cookie", "cart=order-1234; sid=second-value")],
            new CapturedBody("""{"password":"third value"}"""u8.ToArray(), IsComplete: true)
        );
        byte[] body = """{"id":"order-1234","debug":"first-value second-value third value fourth-value"}"""u8.ToArray();
        var response = new CapturedMessage([], new CapturedBody(body, IsComplete: true));

        JournalRecord record = new CapturedWrite(
            default,
            "POST",
            "/a?token=fourth-value",
            [],
            null,
            request,
            response
        ).ToRecord();

        Assert.Equal("""{"id":"order-1234","debug":"*** *** *** ***"}""", record.Write!.Response.Body);
    }

    [Fact]
    public void Body_CutAnywhere_KeepsNoPartOfACredential()
    {
        byte[] body = """{"é":1,"secret":"ZZZZ","credentials":{"a":["ZZ"]},"b":"Bearer ZZ"}"""u8.ToArray();

        for (int length = 1; length < body.Length; length++)
        {
            JournalMessage stored = Store("", body[..length], isComplete: false);
            Assert.Equal(BodyState.Truncated, stored.BodyState);
            Assert.DoesNotContain('Z', stored.Body!);
        }
    }

    [Fact]
    public void Message_ThatIsCompressed_IsStoredAsTextWithItsSafeHeaders()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write("""{"token":"s"}"""u8);

        JournalMessage stored = StoredMessage.Of(
            new CapturedMessage(
                [new("Content-Encoding", "gzip"), new("Set-Cookie", "s"), new("X-Password", "s"), new("Location", "/a?code=s")],
                new CapturedBody(packed.ToArray(), IsComplete: true)
            )
        );

        Assert.Equal("""{"token":"***"}""", stored.Body);
        Assert.Equal(["content-encoding gzip", "location /a?code=***"], stored.Headers.Select(h => $"{h.Key} {h.Value}"));
    }

    private static JournalMessage Store(string type, byte[] body, bool isComplete) =>
        StoredMessage.Of(new CapturedMessage([new("Content-Type", type)], new CapturedBody(body, isComplete)));
}

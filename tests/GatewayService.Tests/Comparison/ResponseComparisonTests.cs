using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.Primitives;
using VersionManager.GatewayService.Comparison.Responses;

namespace VersionManager.GatewayService.Tests.Comparison;

public class ResponseComparisonTests
{
    private const string A = "0b0c3a52-7a1e-4c0e-9d55-3f1f4f1f8a01",
        B = "f6a7e0c4-11d2-4b7a-8e36-9c2d5b7e6d02",
        C = "5d1e9b37-c8f0-42a9-b1c4-70e8a3d9f403";

    private static readonly ComparisonScope Scope = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private static ResponseSnapshot Response(string body, params string[] headers) =>
        Response(Encoding.UTF8.GetBytes(body.Replace('\'', '"')), headers);

    private static ResponseSnapshot Response(byte[] body, params string[] headers) =>
        new(
            200,
            [
                .. headers
                    .Select(line => line.Split(": "))
                    .Select(parts => KeyValuePair.Create(parts[0], new StringValues(parts[1]))),
            ],
            body
        );

    private static string Fields(ResponseSnapshot left, ResponseSnapshot right, ComparisonScope? scope = null) =>
        string.Join(
            ' ',
            ResponseComparison.Of(left, right, scope ?? Scope).Differences.Select(d => d.Field).Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData("{'a':1,'b':2.0}", "{ 'b':2, 'a':1 }", "")]
    [InlineData("{'a':1,'n':null}", "{'b':1}", "$.a $.b $.n")]
    [InlineData("{'a':[1,{'b':1},null,[1],3]}", "{'a':[2,{'b':'1'},{},{}]}", "$.a[*] $.a[*].b")]
    [InlineData("{'_t':'a','x':1,'a.b':1,'1234':1}", "{'_t':'b','x':2,'a.b':2,'1234':2}", "$.* $._t $.x $['a.b']")]
    [InlineData("{'a':1,'a':2}", "{'a':1,'a':3}", "body:number()[2]")]
    [InlineData("[]", "{}", "$")]
    [InlineData("[9007199254740993]", "[9007199254740992]", "$[*]")]
    [InlineData("['2030-01-01T08:00:00.1Z',1893456005123]", "['2030-01-01T08:00:02Z',1893456005999]", "")]
    [InlineData("['2030-01-01T08:00:00Z']", "['2030-01-01T09:00:00Z']", "$[*]")]
    [InlineData("['2020-01-01T08:00:00Z']", "['2020-01-01T08:00:01Z']", "$[*]")]
    [InlineData($"<a href=/o/{A}>2030-01-01 00:00:01</a>", $"<a href=/o/{B}>2030-01-01 00:00:02</a>", "")]
    [InlineData($"{A} costs 5", $"{B} costs 6", "body:number()")]
    [InlineData(
        "<ul id=cart><li>a<li>b 1.50</ul>",
        "<ul id=cart><li>a<li>b 2<li>c</ul>",
        "body:ul#cart/li[*] body:ul#cart/li[2]/number()"
    )]
    [InlineData("<p class=old>1</p>", "<p class=new>2</p>", "body:p.old/number() body:p.old/tag()")]
    [InlineData("<b>a</b><i>b</i>", "<i>b</i><b>a</b>", "body:order()")]
    [InlineData("<a href=/o/9f86d081884c7d65/1999>", "<a href=/o/2c26b46b68ffc68f/2999>", "body:a/tag()")]
    [InlineData("data:;base64,q8Zr+1xT/b0LkP3vYw7mNA==", "data:;base64,/Hs5dE2aU9jC+o4RfX6gIQ==", "body")]
    [InlineData("['0HN7K2V9Q1ABC:00000001']", "['0HN7K2V9Q1DEF:0000000A']", "")]
    [InlineData("['ord_9f86d081884c7d65','q8Zr+1xT/b0LkP3vYw7mNA==']", "['ord_2c26b46b68ffc68f','/Hs5dE2aU9jC+o4RfX6gIQ==']", "")]
    [InlineData("['PaymentAuthorized']", "['ShipmentCancelled']", "$[*]")]
    [InlineData("['SKU-2024-000123-A1B2']", "['SKU-2024-000124-A1B2']", "$[*]")]
    public void Of_Bodies_NamesTheDifferingFields(string left, string right, string expected) =>
        Assert.Equal(expected, Fields(Response(left), Response(right)));

    [Theory]
    [InlineData("Date: 1", "X-Request-Id: 2", "")]
    [InlineData("Policy: 'nonce-0coZYLMq/Uys9q7h0sE3DQ=='", "Policy: 'nonce-/IAPjvQ+6UKrZFT6EwySUw=='", "")]
    [InlineData("ETag: a", "etag: b", "")]
    [InlineData("ETag: a", "Age: 1", "header:ETag")]
    [InlineData("Cache-Control: private", "cache-control: public", "header:Cache-Control")]
    [InlineData("Set-Cookie: s=1; Path=/; HttpOnly", "Set-Cookie: s=2; httponly; path=/", "")]
    [InlineData("Set-Cookie: s=1; Secure", "Set-Cookie: s=1", "header:Set-Cookie")]
    public void Of_Headers_NamesTheDifferingOnes(string left, string right, string expected) =>
        Assert.Equal(expected, Fields(Response("", left), Response("", right)));

    [Theory]
    [InlineData("1/1/2030 2:00:01 AM", "1/1/2030 2:00:02 AM", "")]
    [InlineData("2:00:01", "3:00:01", "body:number()")]
    [InlineData("2:10:01", "2:10:02", "body:number()")]
    public void Of_TimesOfDay_AgreeOnlyIfCurrent(string left, string right, string expected) =>
        Assert.Equal(expected, Fields(Response(left), Response(right), Scope with { Now = Scope.Since.AddSeconds(3) }));

    [Fact]
    public void Of_IgnoredStatus_StillComparesTheRest()
    {
        ResponseSnapshot other = Response("{'tax':2}") with { Status = 201 };

        Assert.Equal("status", Fields(Response("{'tax':1}"), other));
        Assert.Equal("$.tax", Fields(Response("{'tax':1}"), other, Scope with { Ignores = field => field == "status" }));
    }

    [Fact]
    public void Of_KnownIds_MustCorrespond()
    {
        var ids = new IdMap();
        ids.Learn(new Dictionary<string, string> { [A] = B }, fromWrite: true);
        ComparisonScope scope = Scope with { Ids = ids };

        Assert.Equal("$[*]", Fields(Response($"['{A}']"), Response($"['{C}']"), scope));
        Assert.Equal("$[*]", Fields(Response($"['{C}']"), Response($"['{B}']"), scope with { Target = $"/{C}" }));
        Assert.Equal("", Fields(Response($"{{'{A}':{{'a':1}}}}"), Response($"{{'{B}':{{'a':1}}}}"), scope));
        Assert.Equal("", Fields(Response($"[{{'id':'{A}'}},{{'id':1}}]"), Response($"[{{'id':1}},{{'id':'{B}'}}]"), scope));
        Assert.Equal($"order={B}&n=1", ids.Translate($"order={A}&n=1"));
    }

    [Fact]
    public void Learn_BeyondTheCapacity_ForgetsUnusedIds()
    {
        var ids = new IdMap(capacity: 10_000);
        ids.Learn(new Dictionary<string, string> { [A] = B, [C] = B }, fromWrite: true);

        for (int i = 0; i < 200; i++)
        {
            ids.Learn(new Dictionary<string, string> { [$"left{i}"] = "right" }, fromWrite: true);
            Assert.Equal(B, ids.Find(A));
        }

        Assert.True(ids.HasForgotten);
        Assert.Null(ids.Find(C));
    }

    [Fact]
    public void Of_CompressedBodies_AreDecodedWithinABound()
    {
        static ResponseSnapshot Gzip(byte[] body)
        {
            var compressed = new MemoryStream();
            using (var stream = new GZipStream(compressed, CompressionLevel.Fastest))
                stream.Write(body);
            return Response(compressed.ToArray(), "Content-Encoding: gzip");
        }

        Assert.Equal("$.a", Fields(Gzip("""{"a":1,"b":1}"""u8.ToArray()), Response("{'a':2,'b':1}")));
        Assert.Equal("body", Fields(Response("plain text"), Response("plain text", "Content-Encoding: gzip")));
        Assert.False(ResponseComparison.Of(Gzip(new byte[4 << 20]), Response(""), Scope).IsComplete);
    }
}

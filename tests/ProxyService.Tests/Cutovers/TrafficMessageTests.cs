using System.Text;
using VersionManager.ProxyService.Cutovers.Peers;

namespace VersionManager.ProxyService.Tests.Cutovers;

public sealed class TrafficMessageTests
{
    [Theory]
    [InlineData("join")]
    [InlineData("record")]
    [InlineData("problem")]
    public void WireFormat_IsUnchanged(string name) =>
        Assert.Equal(Sample(name), Encoding.UTF8.GetString(Parse(Sample(name))!.ToJson()));

    [Fact]
    public void UnknownField_IsIgnored() => Assert.Equal("n", Parse("""{"format":1,"later":[1],"note":"n"}""")!.Note);

    [Theory]
    [InlineData("\"format\":1", "\"format\":2")]
    [InlineData("10.0.0.2", "$(reboot)")]
    [InlineData("0123456789abcdef", "../x")]
    [InlineData("\"to\":\"2.0\",", "")]
    [InlineData("[]", "[null]")]
    [InlineData("10000", "-1")]
    public void InvalidValue_IsRejected(string valid, string invalid) =>
        Assert.Null(Parse(Sample("join").Replace(valid, invalid, StringComparison.Ordinal)));

    [Theory]
    [InlineData("ffffffff", "announced")]
    [InlineData("00100001", "announced")]
    [InlineData("000000017b", "malformed")]
    public async Task Frame_ThatIsTooLongOrMalformed_IsRejected(string frame, string reason)
    {
        using var stream = new MemoryStream(Convert.FromHexString(frame));
        IOException error = await Assert.ThrowsAsync<IOException>(() =>
            TrafficMessage.ReadAsync(stream, TestContext.Current.CancellationToken)
        );
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private static TrafficMessage? Parse(string json) => TrafficMessage.Parse(Encoding.UTF8.GetBytes(json));

    private static string Sample(string name) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Corpus", "traffic-message", name));
}

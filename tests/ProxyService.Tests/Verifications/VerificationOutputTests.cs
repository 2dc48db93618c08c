using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;

namespace VersionManager.ProxyService.Tests.Verifications;

public sealed class VerificationOutputTests
{
    [Fact]
    public void Read_SeveralReports_TakesTheLast()
    {
        VerificationInfo record = Read(
            """
            {"verification":{"method":"first","differences":["old"]}}
            {"verification":{"method":"m","objects":2,"items":3,"bytes":4,"coverage":0.5,"repaired":["a"],"notCompared":["b"]}}
            {"message":"verification"}
            The hook failed.
            """
        )!;
        Assert.Equal(("m", 2, 3, 4, 0.5), (record.Method, record.Objects, record.Items, record.Bytes, record.Coverage));
        Assert.Empty(record.Differences);
        Assert.Equal(["a", "b"], record.Repaired.Concat(record.NotCompared));
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"verification":{"method":""")]
    [InlineData("""{"verification":null}""")]
    [InlineData("""{"verification":[1]}""")]
    [InlineData("""log: {"verification":{}}""")]
    public void Read_NoReport_IsNull(string output) => Assert.Null(Read(output));

    [Theory]
    [InlineData(""" "coverage":"1","items":-1,"differences":"t" """, "t")]
    [InlineData(""" "coverage":100,"method":7,"differences":[{"table":1}] """, """{"table":1}""")]
    [InlineData(""" "coverage":1e999,"differences":["t\ud83d"] """, """ "t\ud83d" """)]
    public void Read_FieldsOfTheWrongType_ClaimNothingAndKeepTheDifference(string fields, string difference)
    {
        VerificationInfo record = Read("{\"verification\":{" + fields + "}}")!;
        Assert.Equal((0, 0), (record.Coverage, record.Items));
        Assert.Equal([difference.Trim()], record.Differences);
    }

    [Fact]
    public async Task Read_HugeReports_ArePrintableAndFitIntoATrafficMessage()
    {
        string list = JsonSerializer.Serialize(Enumerable.Repeat("\u001b\n" + new string('ü', 3000), 100));
        VerificationInfo record = Read(
            $$$"""{"verification":{"differences":{{{list}}},"repaired":{{{list}}},"notCompared":{{{list}}}}}"""
        )!;
        Assert.Equal("59 more", record.Repaired[^1]);
        Assert.DoesNotContain(record.Repaired[0], char.IsControl);

        using var stream = new MemoryStream();
        var progress = new CutoverProgress("0123456789abcdef", Verification: [.. Enumerable.Repeat(record, 5)]);
        await new TrafficMessage(Progress: progress).WriteAsync(stream, TestContext.Current.CancellationToken);
        stream.Position = 0;
        TrafficMessage? read = await TrafficMessage.ReadAsync(stream, TestContext.Current.CancellationToken);
        Assert.Equal(5, read!.Progress!.Verification!.Count);
    }

    private static VerificationInfo? Read(string output) => VerificationOutput.Read(output, "10.0.0.1", "final", default);
}

using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Releases;

public sealed class SingleFileUploadTests
{
    private const string Files = "/v1/releases/router/1.0/files/";

    private static readonly TestRelease One = TestRelease.Of("router", "1.0", ("data/text", "right"), ("data/empty", ""));

    [Fact]
    public async Task Put_OfEachMissingFile_CompletesTheRelease()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        foreach (string sha256 in await node.MissingAsync(One))
            Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("PUT", Files + sha256, One.ContentOf(sha256))).Status);
        await node.SendAsync("POST", "/v1/releases/router/1.0/commit", """{"start":false}""");
        Assert.Equal("right", File.ReadAllText(Path.Combine(node.Releases.Require(One.Key).Tree, "data/text")));
    }

    [Theory]
    [InlineData("wrong")]
    [InlineData("rig")]
    [InlineData("right and more")]
    public async Task Put_OfOtherContent_LeavesTheFileMissing(string content)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        IReadOnlyList<string> missing = await node.MissingAsync(One);
        Problem problem = await node.RefusalAsync("PUT", Files + TestRelease.Sha("right"u8.ToArray()), content);
        Assert.Equal(ProblemCode.ReleaseTampered, problem.Code);
        Assert.Equal(missing, await node.MissingAsync(One));
    }

    [Theory]
    [InlineData("text")]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000000")]
    public async Task Put_OfAFileThatIsNotInTheManifest_IsInvalid(string sha256)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.MissingAsync(One);
        Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("PUT", Files + sha256, "right")).Code);
    }
}

using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Tests.Releases;

public sealed class TreeChecksTests
{
    private static readonly ReleaseFile Program = new("lib/tool/cli", "0755", 0, new string('0', 64));

    private static readonly ReleaseManifest Valid = new()
    {
        Application = "web",
        Version = new(1, 0),
        Start = [Program.Path],
        Files = [Program, Program with { Path = "lib/data", Mode = "0644" }],
        Links = [new("current", "lib/tool")],
        EmptyFolders = ["var/empty"],
    };

    [Theory]
    [InlineData("../lib/tool/cli")]
    [InlineData("../current/../tool/cli")]
    [InlineData("/app/current/cli")]
    [InlineData("/usr/bin/python3")]
    public void Find_OfALinkToAProgram_IsEmpty(string target) => Assert.Empty(ReleaseChecks.Find(StartingBy(target)));

    [Theory]
    [InlineData("run", "loop")]
    [InlineData("gone", "links to 'bin/gone'")]
    [InlineData("/app/current", "links to 'lib/tool'")]
    [InlineData("../lib/data", "not executable")]
    [InlineData("", "1 to 4095 bytes")]
    [InlineData("a\0b", "control characters")]
    public void Find_OfALinkToNoProgram_SaysWhy(string target, string reason) => AssertFault(StartingBy(target), reason);

    [Theory]
    [InlineData("current/x", "which is a symbolic link")]
    [InlineData("current", "listed twice")]
    [InlineData("lib/data/x", "which is a file")]
    [InlineData("../x", "not a path in the tree")]
    public void Find_OfAMisplacedEntry_RefusesEveryKind(string path, string reason)
    {
        AssertFault(Valid with { Files = [.. Valid.Files, Program with { Path = path }] }, reason);
        AssertFault(Valid with { Links = [.. Valid.Links, new(path, "x")] }, reason);
        AssertFault(Valid with { EmptyFolders = [path] }, reason);
    }

    [Fact]
    public void Find_OfARootBehindALink_RefusesIt() => AssertFault(Valid with { Root = "current/cli" }, "do not follow");

    [Fact]
    public void Find_OfALongName_CountsBytes() => AssertFault(Valid with { EmptyFolders = [new('ö', 128)] }, "255 bytes");

    [Fact]
    public void Read_OfAWrittenManifest_HasItsLinksAndFolders()
    {
        ReleaseManifest read = ReleaseManifestReader.Read(ReleaseManifestWriter.Write(Valid));
        Assert.Equal(Valid.Links, read.Links);
        Assert.Equal(Valid.EmptyFolders, read.EmptyFolders);
    }

    private static ReleaseManifest StartingBy(string target) =>
        Valid with
        {
            Start = ["bin/run"],
            Links = [.. Valid.Links, new("bin/run", target)],
        };

    private static void AssertFault(ReleaseManifest manifest, string reason) =>
        Assert.Contains(reason, Assert.Single(ReleaseChecks.Find(manifest)).Message, StringComparison.Ordinal);
}

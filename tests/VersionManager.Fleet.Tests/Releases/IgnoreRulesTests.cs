using System.Runtime.Versioning;
using System.Text;
using VersionManager.Fleet.Releases;
using VersionManager.TestNetwork;

namespace VersionManager.Fleet.Tests.Releases;

[SupportedOSPlatform("linux")]
public sealed class IgnoreRulesTests : IDisposable
{
    private static readonly string[] Names = "a,A,ab,ba,a.log,c++,(a),$a,#a,!a,a ,[a],],-,1,.dot,a|b,*".Split(',');

    private static readonly string[] Parts =
    [
        .. Names,
        .. @"x,y,x,y,*,**,**,***,?,a?,*a*,*.log,**a,\#a,\!a,a\ ,\[a\],\*,[a-x],[!a],[^a-b]*,[]],[a-],[x-a],[[:upper:]1]".Split(
            ','
        ),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("vm-ignore-").FullName;

    public IgnoreRulesTests()
    {
        foreach (string below in new[] { "", "x", "x/y", "x/y/x", "y" })
        {
            string folder = Directory.CreateDirectory(Path.Combine(_folder, below)).FullName;
            foreach (string name in Names)
                File.WriteAllText(Path.Combine(folder, name), "");
        }
        File.CreateSymbolicLink(Path.Combine(_folder, "y/x"), "../x");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Entries_WithGeneratedPatterns_AreThoseThatGitKeeps()
    {
        Tool.Run("git", "init", "-q", _folder);
        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            string outer = Patterns(random),
                inner = Patterns(random);
            File.WriteAllText(Path.Combine(_folder, ".releaseignore"), outer);
            File.WriteAllText(Path.Combine(_folder, "x/.releaseignore"), inner);
            string kept = Tool.Run(
                "git",
                "-C",
                _folder,
                "ls-files",
                "-oz",
                "--exclude-per-directory=.releaseignore",
                "-x.releaseignore"
            );

            HashSet<string> different = Included(".git");
            different.SymmetricExceptWith(kept.Split('\0', StringSplitOptions.RemoveEmptyEntries));

            Assert.True(different.Count == 0, $"Seed {seed} differs in {string.Join(", ", different)}:\n{outer}\nin x:\n{inner}");
        }
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Entries_WithAFileSavedOnWindows_HonourIt(string encoding)
    {
        File.WriteAllText(Path.Combine(_folder, ".releaseignore"), "*\r\n!/ab\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal("ab", Assert.Single(Included()));
    }

    [Fact]
    public void Entries_WithPathsFromAShell_OverrideTheFile()
    {
        File.WriteAllText(Path.Combine(_folder, ".releaseignore"), "!*");
        Assert.Equal(["#a", "a", "ab"], Names.Except(Included("./a", _folder + "/ab", "#a")).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("[a")]
    [InlineData(@"logs\")]
    [InlineData("[[:word:]]")]
    public void Entries_WithAnIncompletePattern_NameItsLine(string pattern)
    {
        File.WriteAllText(Path.Combine(_folder, ".releaseignore"), "# [\n" + pattern);
        Assert.Contains(
            $"line 2: '{pattern}'",
            Assert.Throws<ReleaseException>(() => Included()).Message,
            StringComparison.Ordinal
        );
    }

    private static string Patterns(Random random)
    {
        string Maybe(string text) => random.Next(4) == 0 ? text : "";
        string Line() =>
            Maybe("!")
            + Maybe("/")
            + Maybe("x/")
            + Maybe("**/")
            + string.Join('/', random.GetItems(Parts, random.Next(1, 3)))
            + Maybe("/");
        return string.Join('\n', Enumerable.Range(0, 8).Select(_ => Line()));
    }

    private HashSet<string> Included(params string[] exclude) =>
        [.. FolderScan.Entries(_folder, exclude).Where(entry => !entry.IsFolder).Select(entry => entry.Path)];
}

using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Building;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Releases;

/// <summary>What a release has if its maker names no user, scratch folder or exclusion.</summary>
public sealed class PlainReleaseTests : IDisposable
{
    private static readonly ReleaseRequest Plain = new()
    {
        Application = "web",
        Version = new Version(1, 0),
        Start = ["/bin/sh", "run"],
        Force = true,
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("vm-plain-").FullName;
    private readonly List<string> _notes = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Make_WithoutAUser_NamesTheApplicationsOwn() => Assert.Equal("vm-web", Make(Plain, "run").UserName());

    [Fact]
    public void Make_WithRoot_NamesRoot() => Assert.Equal("root", Make(Plain with { User = "root" }, "run").User);

    // Files on nodes belong to this id, so it must never change.
    [Fact]
    public void ApplicationUser_OfAName_HasAFixedId() => Assert.Equal(2070304758u, ApplicationUser.Of("web").Id);

    [Theory]
    [InlineData(".env .env.production a/.env.local .git/HEAD a/.git .hg/b a/.svn/c", "", "")]
    [InlineData(
        ".env.example .env.local.sample .env/bin/python .gitignore",
        "",
        ".env.example .env.local.sample .env/bin/python .gitignore"
    )]
    [InlineData(".env .env.local .git/HEAD", "!.env", ".env")]
    [InlineData("a/.env a/b a/.git/HEAD", "!a/**", "a/b")]
    [InlineData(".env .git/HEAD", "!.git", ".git/HEAD")]
    public void Make_WithLocalFiles_ShipsOnlyNamedOnes(string files, string exclude, string shipped) =>
        Assert.Equal(shipped, string.Join(' ', Make(Plain with { Exclude = [exclude] }, files).Files.Select(file => file.Path)));

    [Fact]
    public void Make_WithLocalFiles_SaysWhatItLeftOut()
    {
        Make(Plain, ".env .git/HEAD");
        Assert.Matches(@"\.env, \.git\. .*settings or secrets.*'!\.env'", Assert.Single(_notes));
    }

    [Theory]
    [InlineData("package.json", "\"dotenv\": \"^16\"")]
    [InlineData("config/boot.sh", ". ./.env")]
    public void Make_WhenTheApplicationLoadsItsEnvFile_IsRefused(string file, string text)
    {
        Write(file, text);
        string message = Assert.Throws<ReleaseException>(() => Make(Plain, ".env")).Message;
        Assert.Contains(
            $"'{file}' seems to load it, so the application would run without KEY",
            message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("require('dotenv')", "KEY", "")]
    [InlineData("require('dotenv')", "", ".env")]
    [InlineData("process.env.KEY", "", "")]
    public void Make_WhenNoValueIsMissed_LeavesTheEnvFileOut(string code, string setting, string exclude)
    {
        Write("app.js", code);
        Assert.Equal("app.js", Assert.Single(Make(Plain with { Settings = [setting], Exclude = [exclude] }, ".env").Files).Path);
    }

    [Fact]
    public void Make_InACopyForWhatIf_EqualsTheRelease()
    {
        Write(".releaseignore", "!.env\ntmp");
        ReleaseManifest release = Make(Plain, ".env .env.local tmp/a log/a.log");
        using var copy = new ScratchFolder();
        copy.Fill(_folder, [], CancellationToken.None);

        ReleaseManifest planned = Make(Plain with { Original = _folder }, "", copy.FullName);

        Assert.Equal(ReleaseManifestWriter.Write(release), ReleaseManifestWriter.Write(planned));
    }

    [Theory]
    [InlineData("tmp/pids/server.pid log/.keep log/development.log", "/app/tmp /app/log")]
    [InlineData("bin/rails", "/app/tmp /app/log")]
    [InlineData("log/__init__.py temp/convert.js", "")]
    public void Make_WithoutScratch_FindsTheConventionalFolders(string files, string scratch) =>
        Assert.Equal(scratch, string.Join(' ', Make(Plain, files).Scratch ?? []));

    [Fact]
    public void Make_WithAProgramInTmp_DoesNotHideIt() =>
        Assert.Null(Make(Plain with { Start = ["/bin/sh", "./tmp/run"] }, "tmp/run").Scratch);

    [Fact]
    public void Make_WithTmpAsState_KeepsItsFiles() =>
        Assert.Null(Make(Plain with { State = ["tmp"], SharedState = true }, "tmp/a").Scratch);

    [Fact]
    public void Make_WithScratch_ShipsOnlyItsSubfolders()
    {
        ReleaseManifest release = Make(Plain with { Scratch = ["run", "var"] }, "run/pids/1.pid run/cache/a/b run/c");
        Assert.Empty(release.Files);
        Assert.Equal(["run/cache", "run/pids", "var"], release.EmptyFolders.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("/app")]
    [InlineData("/data")]
    [InlineData("../up")]
    public void Make_WithScratchThatHidesFiles_IsRefused(string scratch) =>
        Assert.Contains(
            "scratch",
            Assert.ThrowsAny<Exception>(() => Make(Plain with { Scratch = [scratch], State = ["/data"] }, "run")).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void KeepDefaults_ForAVersionDeployedAsRoot_MakesTheSameRelease()
    {
        ReleaseManifest deployed = Make(Plain with { User = "root", Scratch = [] }, "tmp/a");
        ReleaseManifest again = Make(ReleaseDefaults.KeepDefaults(Plain, deployed), "");
        Assert.Equal(ReleaseManifestWriter.Write(deployed), ReleaseManifestWriter.Write(again));
    }

    private void Write(string file, string text)
    {
        string path = Path.Combine(_folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private ReleaseManifest Make(ReleaseRequest request, string files, string? folder = null)
    {
        foreach (string file in files.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            Write(file, "KEY=value\n");
        var maker = new ReleaseMaker(request, folder ?? _folder, CancellationToken.None)
        {
            Resolve = path => path,
            Progress = (_, _) => { },
            Warn = _ => { },
            Note = _notes.Add,
            Verbose = _ => { },
        };
        return maker.Make()!.Manifest;
    }
}

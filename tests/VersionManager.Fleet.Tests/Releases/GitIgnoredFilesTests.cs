using System.Diagnostics;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Tests.Releases;

public sealed class GitIgnoredFilesTests : IDisposable
{
    private readonly string _repository = Directory.CreateTempSubdirectory("vm-git-").FullName;

    public void Dispose() => Directory.Delete(_repository, recursive: true);

    [Theory]
    [InlineData("*.sqlite *.log", "a.log dev.sqlite seed.db", "'dev.sqlite', 'a.log'")]
    [InlineData("uploads/", "uploads/é.png", "'uploads/é.png'")]
    [InlineData("*.log", "1.log 2.log 3.log 4.log 5.log 6.log", "'1.log', '2.log', '3.log', '4.log', '5.log' and 1 more")]
    [InlineData("node_modules dist *.js", "node_modules/a/test.db dist/index.html app.js", null)]
    [InlineData("py run", "py/pyvenv.cfg py/share/a", null)]
    [InlineData("*.db !seed.db", "excluded.db seed.db", null)]
    [InlineData("dist", "dist/index.html dist/.env", "'dist/.env'")]
    [InlineData("/web", "index.html dev.sqlite", "'dev.sqlite'")]
    public void Build_InARepository_WarnsOfLocalFiles(string patterns, string files, string? expected)
    {
        using (Process git = Process.Start("git", ["init", "-q", _repository]))
            git.WaitForExit();
        File.WriteAllLines($"{_repository}/.gitignore", patterns.Split(' '));
        foreach (string path in $"run README {files}".Split(' ').Select(file => $"{_repository}/web/{file}"))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "data");
        }
        List<string> warnings = [];
        var manifest = new ReleaseManifest
        {
            Application = "web",
            Version = new Version(1, 0),
            Start = ["/bin/sh", "run"],
        };
        var builder = new ReleaseBuilder($"{_repository}/web") { Exclude = ["excluded.db", "!.env"], Warn = warnings.Add };

        builder.Build(manifest, TestContext.Current.CancellationToken);

        Assert.Equal(expected, warnings.SingleOrDefault()?.Split(["ignores: ", ". Unless"], StringSplitOptions.None)[1]);
    }
}

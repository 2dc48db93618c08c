using System.Runtime.Versioning;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Tests.Recipes;

[UnsupportedOSPlatform("windows")]
public sealed class RecipeProgramTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-recipes-").FullName;

    public RecipeProgramTests()
    {
        Write("recipes/native/start.sh", "#!/bin/bash\nexec \"${0%/*}/bin/$HOSTTYPE/vmrecipe\" start\n");
        Write("recipes/shell/start.sh", "#!/bin/bash\nexec server\n");
        foreach (string name in new[] { "native", "shell" })
            Write($"recipes/{name}/recipe.json", """{ "start": ["recipe/start.sh"] }""");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Build_RecipeThatRunsTheProgram_HasItForEachArchitecture()
    {
        Write("bin/linux-x64/vmrecipe", "x");
        Write("bin/linux-arm64/vmrecipe", "a");

        ReleaseFolder release = Build("native");

        Assert.Equal(
            ["recipe/bin/aarch64/vmrecipe 0755", "recipe/bin/x86_64/vmrecipe 0755"],
            release.Manifest.Files.Where(file => file.Path.Contains("/bin/")).Select(file => $"{file.Path} {file.Mode}").Order()
        );
        Assert.All(NodeArchitecture.All, node => Assert.Null(ReleaseArchitecture.FindMismatch(release, node)));
    }

    [Fact]
    public void Build_Again_ReplacesOrRemovesTheProgram()
    {
        Write("bin/linux-x64/vmrecipe", "old");
        Build("native");
        Write("bin/linux-x64/vmrecipe", "new");

        Assert.Equal("new", File.ReadAllText(Path.Combine(Build("native").Path, "recipe/bin/x86_64/vmrecipe")));
        Assert.Empty(RecipeProgram.In(Build("shell").Manifest));
    }

    [Theory]
    [InlineData("nobody", "redis.conf", "0644")]
    [InlineData("nobody", "server.key", "0640")]
    [InlineData("root", "redis.conf", "0640")]
    public void Build_FileThatOnlyItsGroupCanRead_IsOpenedIfItConfiguresTheServer(string user, string name, string mode)
    {
        Write("recipes/shell/recipe.json", $$"""{ "start": ["recipe/start.sh"], "user": "{{user}}" }""");
        Write($"release/{name}", "text");
        File.SetUnixFileMode(Path.Combine(_folder, "release", name), (UnixFileMode)0b110_100_000);

        ReleaseFolder release = Build("shell");

        Assert.Equal(mode, release.Manifest.Files.Single(file => file.Path == name).Mode);
        Assert.Empty(FolderComparison.Find(release, [], TestContext.Current.CancellationToken));
    }

    [Fact]
    public void ReadProgram_ReadsAgainOnlyAfterAChange()
    {
        var catalog = new RecipeCatalog(Path.Combine(_folder, "recipes"), Path.Combine(_folder, "bin"));
        Write("bin/linux-x64/vmrecipe", "old");
        File.SetLastWriteTimeUtc(Path.Combine(_folder, "bin/linux-x64/vmrecipe"), DateTime.UtcNow.AddDays(-1));
        Assert.Same(catalog.ReadProgram(NodeArchitecture.Amd64), catalog.ReadProgram(NodeArchitecture.Amd64));

        Write("bin/linux-x64/vmrecipe", "new");

        Assert.Equal("new"u8.ToArray(), catalog.ReadProgram(NodeArchitecture.Amd64)!.Content);
    }

    [Fact]
    public void FindMismatch_NodeWithoutAProgram_IsNamed()
    {
        Write("bin/linux-x64/vmrecipe", "x");

        Assert.EndsWith("only for amd64", ReleaseArchitecture.FindMismatch(Build("native"), NodeArchitecture.Arm64));
    }

    [Fact]
    public void Load_ModuleWithoutTheProgram_Fails() =>
        Assert.Contains("needs the program vmrecipe", Assert.Throws<ReleaseException>(() => Build("native")).Message);

    private ReleaseFolder Build(string name)
    {
        Recipe recipe = new RecipeCatalog(Path.Combine(_folder, "recipes"), Path.Combine(_folder, "bin")).Load(name);
        string release = Path.Combine(_folder, "release");
        ReleaseManifest manifest = recipe.Defaults with { Files = [] };
        var builder = new ReleaseBuilder(release) { Overwrite = true };
        return RecipeCopy.Apply(recipe, release, () => builder.Build(manifest, TestContext.Current.CancellationToken));
    }

    private void Write(string name, string text) =>
        new RecipeFile(name, System.Text.Encoding.UTF8.GetBytes(text)).WriteTo(_folder);
}

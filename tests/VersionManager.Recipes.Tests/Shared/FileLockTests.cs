using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Tests;

public sealed class FileLockTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vmrecipe-").FullName;

    public void Dispose() => Directory.Delete(_folder);

    [Fact]
    public void TryLock_SucceedsOnlyForTheFirst()
    {
        using IDisposable? first = Files.TryLock(_folder);

        Assert.NotNull(first);
        Assert.Null(Files.TryLock(_folder));
    }
}

using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;

namespace VersionManager.Recipes.Tests;

public sealed class EtcdDataTests : IDisposable
{
    private readonly StateFolder _state = new(Directory.CreateTempSubdirectory("vmrecipe-").FullName);

    public EtcdDataTests() => Directory.CreateDirectory(_state["data/old"]);

    private string Content => Path.GetFileName(Assert.Single(Directory.GetDirectories(_state.Data)));

    public void Dispose() => Directory.Delete(_state.Root, recursive: true);

    [Fact]
    public void Recover_AfterACrashBetweenTheRenames_GivesTheOldData()
    {
        Directory.Move(_state.Data, _state["previous"]);

        _state.Recover();

        Assert.Equal("old", Content);
    }

    [Theory]
    [InlineData(1, false, "7", "old")]
    [InlineData(2, false, "7", "old")]
    [InlineData(1, false, "6", "new")]
    [InlineData(1, true, "7", "new")]
    public void Revert_UndoesOnlyItsOwnUncommittedRestores(int restores, bool wasActive, string cutover, string expected)
    {
        for (int i = 0; i < restores; i++)
        {
            Directory.CreateDirectory(_state["incoming/new"]);
            _state.WriteNote("restored", "7");
            _state.InstallIncoming();
        }
        if (wasActive)
            _state.Commit();
        _state.Remove("active");

        _state.Revert(cutover);
        _state.RemoveLeftovers();

        Assert.Equal(expected, Content);
    }

    [Theory]
    [InlineData(8, 7, 4, true)]
    [InlineData(7, 8, 3, true)]
    [InlineData(8, 9, 4, false)]
    [InlineData(6, 7, 4, false)]
    [InlineData(8, 7, 2, false)]
    public void TryCopy_AcceptsOnlyAWholeFileAtTheSnapshotsTransaction(long first, long second, int pages, bool isValid)
    {
        byte[] file = [.. MetaPage(first), .. MetaPage(second), .. new byte[512 * (pages - 2)]];
        File.WriteAllBytes(_state["db"], file);
        using var copy = new MemoryStream();

        Assert.Equal(isValid, Snapshots.TryCopy(MetaPage(8), _state["db"], copy));
        Assert.Equal(file.Take(3 * 512), copy.ToArray());
    }

    // Of a database with three pages.
    private static byte[] MetaPage(long transaction)
    {
        long[] fields = [0, 4, 0x2_ED0C_DAED, 512, 2, 0, 0, 3, transaction, ~transaction, .. new long[54]];
        return [.. fields.SelectMany(BitConverter.GetBytes)];
    }
}

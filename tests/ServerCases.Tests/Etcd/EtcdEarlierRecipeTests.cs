using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Etcd;

/// <summary>Cutovers from and to a release with the recipe of 0.2.0, which records no settings and never stops etcd.</summary>
public sealed class EtcdEarlierRecipeTests : IAsyncLifetime
{
    private const string Origin = "http://a:80";

    private readonly Application _application = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("etcd-recipe-").FullName;

    public async ValueTask InitializeAsync()
    {
        _application.Settings["ACCEPT_FINDINGS"] = "UnrecordedSettings";
        Tool.Run("tar", "-xf", Checkout.PathOf("tests/StoredFiles/5edadbf-recipes/etcd.tar.xz"), "-C", _folder, "release");
        var stored = Release.FromManifest("1.0", $"{_folder}/release/recipe", $"{_folder}/release/release.json");
        await _application.StartAsync(
            stored.WithVariable("ETCD_MEMBERS", _application.Members).WithVariable("ETCD_CORS", Origin)
        );
    }

    [Fact]
    public async Task Check_OfAReleaseThatDropsAnObservedRule_RefusesIt()
    {
        await _application.StartAsync(Etcdctl.Release("2.0").Opened());

        Assert.Matches("would weaken access.*ETCD_CORS", await _application.RefusalAsync("2.0"));
    }

    [Theory]
    [InlineData(true, "new")]
    [InlineData(false, "old")]
    public async Task Rollback_ToTheRestartedStaleVersion_MovesTheWriteBlock(bool copies, string expected)
    {
        Guest newer = await _application.StartAsync(Etcdctl.Release("2.0").Opened().WithVariable("ETCD_CORS", Origin));
        Guest older = _application.Active;
        await older.PutAsync("key", "old");
        await _application.SwitchAsync("2.0");
        await newer.PutAsync("key", "new");
        await _application.StartAsync(older);
        Assert.Equal("old", await older.GetAsync("key"));
        Assert.Empty(await older.FindAcceptedWritesAsync(includesRoles: false));

        await (copies ? _application.SwitchAsync("1.0") : _application.SwitchWithoutCopyAsync("1.0"));

        Assert.Equal(expected, await older.GetAsync("key"));
        await older.PutAsync("reopened", "yes");
        Assert.Empty(await newer.FindAcceptedWritesAsync());
    }

    [Fact]
    public async Task Activate_WhileTheNewerVersionIsDown_TakesWritesAfterTheRemedy()
    {
        Guest newer = await _application.StartAsync(Etcdctl.Release("2.0").Opened().WithVariable("ETCD_CORS", Origin));
        Guest older = _application.Active;
        Cutover cutover = await _application.SwitchAsync("2.0");
        await newer.KillAsync();
        await _application.SetRoleAsync(older, isActive: true);
        Assert.Empty(await older.FindAcceptedWritesAsync(includesRoles: false));

        await older.RunAsync(cutover["check"].CommandIn("AlarmStays", "run '(.+)'").Split(' '));

        await older.PutAsync("reopened", "yes");
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}

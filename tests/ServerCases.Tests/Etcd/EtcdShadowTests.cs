namespace VersionManager.ServerCases.Etcd;

/// <summary>The copy of a rehearsal, whose source keeps its clients.</summary>
public sealed class EtcdShadowTests : IAsyncLifetime
{
    private readonly Application _application = new();

    public async ValueTask InitializeAsync() =>
        await _application.StartAsync(Etcdctl.Release("1.0"), Etcdctl.Release("2.0") with { IsShadow = true });

    [Fact]
    public async Task Copy_IntoAShadow_LetsTheSourcesLeasesExpire()
    {
        Cutover cutover = _application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy");

        await (await cutover.Source.PutLeasedAsync(seconds: 6)).DisposeAsync();

        await cutover.Source.WaitForExpiryAsync();
    }

    [Fact]
    public async Task Verify_OfASnapshotThatLacksAKey_Fails()
    {
        Cutover cutover = _application.BeginCutover("2.0");
        string source = $"--endpoints={GuestNetwork.PredecessorAddress}:2379";
        await cutover.Target.EtcdctlAsync(source, "snapshot", "save", "/tmp/backup");
        await cutover.Source.PutAsync("after-backup", "value");
        await cutover.RunAsync("check", "precopy");
        await cutover.Target.RunAsync(["cp", "/tmp/backup", $"{cutover.Target.Release.State[0]}/seed.db"]);
        await cutover.RunAsync("final");

        Output verify = (await cutover.TryRunAsync("verify"))[0];

        Assert.Matches("The copy differs from the source: key 'after-backup' is missing", verify.Failure());
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();
}

namespace VersionManager.ServerCases.Etcd;

/// <summary>A cutover from a release that starts etcd itself.</summary>
public sealed class EtcdWithoutRecipeTests : IAsyncLifetime
{
    private const string Command =
        "exec etcd --data-dir $VM_STATE/data --listen-client-urls http://0.0.0.0:2379 "
        + "--advertise-client-urls http://$VM_ADDRESS:2379 --max-txn-ops 512";

    private readonly Application _application = new();

    public async ValueTask InitializeAsync()
    {
        Release plain = Release.Of("etcd", "1.0") with
        {
            Start = ["sh", "-c", Command],
            User = "root",
            LoopbackClients = false,
            Hooks = [],
        };
        Guest guest = await _application.StartAsync(plain.WithHook("health", "etcdctl", "endpoint", "health"));
        await guest.PutAsync("key", "value");
    }

    // The first refusal hides the others, so these cannot be cases of a batch.
    [Fact]
    public async Task Check_OfTheSource_NamesEachObstacleUntilItsRemedy()
    {
        const string Alarm = """{"action":"ACTIVATE","alarm":"NOSPACE","memberID":1}""";
        await _application.StartAsync(Etcdctl.Release("2.0").Opened());
        Guest source = _application.Active;

        Assert.Matches("PeerPortOpened", await _application.RefusalAsync("2.0"));
        await source.RunAsync(["curl", "--silent", "--fail", "127.0.0.1:2379/v3/maintenance/alarm", "--data", Alarm]);
        Assert.Matches("alarm NOSPACE.*ActiveAlarm", await _application.RefusalAsync("2.0"));
        await source.EtcdctlAsync("member", "add", "new", "--learner", "--peer-urls=http://127.0.0.1:2390");
        Assert.Matches(@"\[Learner\]", await _application.RefusalAsync("2.0"));

        await source.RunAsync(["sh", "-c", "etcdctl member remove $(etcdctl member list | grep :2390 | cut -d , -f 1)"]);
        await source.EtcdctlAsync("alarm", "disarm");
        Assert.Matches("PeerPortOpened", await _application.RefusalAsync("2.0"));
    }

    [Fact]
    public async Task Switch_ToAReleaseThatStatesItsPeerPort_MovesTheDataOneWayOnly()
    {
        await _application.StartAsync(
            Etcdctl.Release("2.0").Opened().WithVariable("ETCD_LISTEN_PEER_URLS", "http://0.0.0.0:2380")
        );
        Assert.Matches("-Accept NoRollback", await _application.RefusalAsync("2.0"));
        _application.Settings["ACCEPT_FINDINGS"] = "NoRollback,UnrecordedSettings";

        Cutover cutover = await _application.SwitchAsync("2.0");

        Assert.Empty(await cutover.Source.FindAcceptedWritesAsync(includesRoles: false));
        Assert.Matches("TargetWithoutRecipe", await _application.RefusalAsync("1.0"));
        Assert.Equal("value", await cutover.Target.GetAsync("key"));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();
}

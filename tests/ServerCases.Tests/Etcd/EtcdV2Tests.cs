namespace VersionManager.ServerCases.Etcd;

/// <summary>What the v2 store holds beside the keys that it lists.</summary>
[Trait(Servers.Trait, Servers.Debian)]
public sealed class EtcdV2Tests : IAsyncLifetime
{
    private readonly Application _application = new();

    private Guest Source => _application["1.0"];

    public async ValueTask InitializeAsync()
    {
        _application.Settings["ETCD_ENABLE_V2"] = "true";
        _application.Settings["ETCD_SNAPSHOT_COUNT"] = "30";
        await _application.StartAsync(Etcdctl.Release("1.0"), Etcdctl.Release("2.0"));
    }

    [Fact]
    public async Task Check_HiddenKey_RefusesUntilItIsDeleted()
    {
        await RequestAsync("PUT", $"keys/_hidden%20%C3%A9/{new string('x', 200)}", "value=1");
        Assert.Matches("such as /_hidden%20%C3%A9.*V2Keys", await _application.RefusalAsync("2.0"));

        await RequestAsync("DELETE", "keys/_hidden%20%C3%A9?recursive=true");

        (await _application.CheckAsync("2.0")).Require("check");
    }

    [Fact]
    public async Task Check_HiddenKeyOnlyInASnapshot_Refuses()
    {
        await RequestAsync("POST", "keys/_queue", "value=1");
        await Source.RunAsync(["sh", "-c", "for i in $(seq 40); do curl -sf '127.0.0.1:2379/v2/keys/?quorum=true'; done"]);
        await Wait.UntilAsync(() =>
            Directory.GetFiles(Source.Node.StateFolder("1.0"), "*.snap", SearchOption.AllDirectories) is not []
        );
        // The server purges old segments of its log, but only after hundreds of megabytes.
        await Source.RunAsync(["sh", "-c", "cd $VM_STATE/member/wal && for f in *.wal; do mv $f $f.purged; done"]);

        Assert.Matches("such as /_queue.*V2Keys", await _application.RefusalAsync("2.0"));
    }

    [Fact]
    public async Task Pause_HiddenKeyWrittenAfterTheCheck_AbortsTheSwitch()
    {
        CommandException error = await Assert.ThrowsAsync<CommandException>(() =>
            _application.SwitchAsync("2.0", () => RequestAsync("PUT", "keys/_late", "value=1"))
        );

        Assert.Matches("such as /_late.*V2Keys", error.Message);
    }

    [Fact]
    public async Task Switch_KeysWhileTheApiIsOff_NeedsConsent()
    {
        await RequestAsync("PUT", "keys/legacy", "value=1");
        _application.Settings["ETCD_ENABLE_V2"] = "false";
        await _application.RestartAsync("1.0");
        Assert.Matches("such as /legacy.*-Accept V2KeysNotServed", await _application.RefusalAsync("2.0"));

        _application.Settings["ACCEPT_FINDINGS"] = "V2KeysNotServed";

        await _application.SwitchAsync("2.0");
    }

    [Fact]
    public async Task Check_V2Authentication_Refuses()
    {
        await RequestAsync("PUT", "auth/users/root", """{"user":"root","password":"secret"}""");
        await RequestAsync("PUT", "auth/enable");

        Assert.Matches("V2Authentication", await _application.RefusalAsync("2.0"));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task RequestAsync(string method, string path, string body = "") =>
        await Source.RunAsync(["curl", "--silent", "--fail", "--request", method, $"127.0.0.1:2379/v2/{path}", "--data", body]);
}

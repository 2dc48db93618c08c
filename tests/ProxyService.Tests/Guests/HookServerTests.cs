using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.ProxyService.Tests.Guests;

/// <summary>The agent's side of a hook server, in a real guest. In its own process, the hook prints "own".</summary>
public sealed class HookServerTests : IAsyncLifetime
{
    private const string Server = """
        echo $$ >/tmp/pid; echo 'final echo own'; echo "$0"
        while read -r request; do eval "$(echo "$request" | sed 's/.*"DO":"\([^"]*\)".*/\1/')"; echo "$0"; done
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private GuestNode _node = null!;
    private Guest _guest = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await GuestNode.StartAsync();
        _guest = await _node.RunAsync(_node.EchoRelease("1.0", Isolation.Namespace), Cancellation);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Hooks_ThatAreOffered_ShareTheProcessUntilItIsStopped()
    {
        await StartAsync();

        Assert.Equal(new(0, "first\n", false), await RunAsync("kept=second; echo first"));
        Assert.Equal("own\n", (await RunAsync("echo shared", phase: "precopy")).Output);
        Assert.Equal("second\n", (await RunAsync("echo $kept")).Output);

        await _node.Guests.EndCommandAsync(_guest, GuestCommand.HookServerName, TimeSpan.Zero, Cancellation);
        await AssertGoneAsync();
    }

    [Fact]
    public async Task Hook_ThatExitsOrTakesTooLong_FailsAndEndsTheServer()
    {
        await StartAsync();
        Assert.Equal(new(3, "why\n", false), await RunAsync("echo why; exit 3"));
        await AssertGoneAsync();

        await StartAsync();
        Assert.False((await RunAsync("exit 0")).Succeeded);

        await StartAsync();
        Assert.True((await RunAsync("sleep 1000", timeout: TimeSpan.FromMilliseconds(100))).TimedOut);
        await AssertGoneAsync();
    }

    [Fact]
    public async Task Hook_ThatHangs_BlocksNoOtherAndCanBeKilled()
    {
        await StartAsync();
        Task<CommandResult> hanging = RunAsync("touch /tmp/hangs; sleep 1000");
        await _node.ShellAsync(_guest, "until [ -e /tmp/hangs ]; do sleep 0.05; done");

        Assert.Equal("own\n", (await RunAsync("echo shared", name: "role")).Output);
        await _node.Guests.EndCommandAsync(_guest, "cutover", TimeSpan.Zero, Cancellation);

        Assert.False((await hanging).Succeeded);
        await AssertGoneAsync();
    }

    [Fact]
    public async Task Server_ThatFailsToStart_GetsNoHook()
    {
        Assert.Equal(4, (await StartAsync("echo $$ >/tmp/pid; echo 'final echo own'; exit 4")).ExitCode);
        await AssertGoneAsync();
    }

    private async Task AssertGoneAsync()
    {
        await _node.ShellAsync(_guest, "while [ -e /proc/$(cat /tmp/pid) ]; do sleep 0.05; done");
        Assert.Equal("own\n", (await RunAsync("echo shared")).Output);
    }

    private Task<CommandResult> StartAsync(string script = Server) =>
        _node.Guests.RunAsync(_guest, GuestCommand.StartHookServer(["sh", "-c", script], Timeout), Cancellation);

    private Task<CommandResult> RunAsync(
        string script,
        string phase = "final",
        string name = "cutover",
        TimeSpan? timeout = null
    ) =>
        _node.Guests.RunAsync(
            _guest,
            GuestCommand.Run(["echo", "own"], timeout ?? Timeout) with
            {
                Identity = new CommandIdentity(name, $"{Guid.NewGuid()}"),
                Environment = new Dictionary<string, string> { ["VM_PHASE"] = phase, ["DO"] = script },
            },
            Cancellation
        );
}

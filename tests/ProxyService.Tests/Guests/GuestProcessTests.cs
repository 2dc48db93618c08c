using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.ProxyService.Tests.Guests;

/// <summary>The application's identity, output, signals and limits.</summary>
public sealed class GuestProcessTests
{
    private const string Idle = "echo ready; while :; do sleep 0.05; done",
        WaitForGo = "until [ -e /srv/state/go ]; do sleep 0.05; done";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Isolation.Namespace)]
    [InlineData(Isolation.Uml)]
    public async Task Application_OfANumericUser_HasNoPrivilegesAndGetsItsSignals(Isolation isolation)
    {
        await using GuestNode node = await GuestNode.StartAsync();
        ReleaseManifest manifest = Script($"trap 'echo reload' HUP; trap 'echo quit >/dev/stderr; exit' QUIT; {Idle}") with
        {
            User = "4242:4343",
            StopSignal = "SIGQUIT",
        };
        Guest guest = await node.RunAsync(node.Release(manifest, isolation), Cancellation);
        await LoggedAsync(guest, "ready");

        Assert.Equal(
            "Uid: 4242 4242 4242 4242 Groups: 4343 CapPrm: 0000000000000000",
            await node.ShellAsync(guest, "echo $(grep -E '^(Uid|Groups|CapPrm)' /proc/$$/status) >/dev/stdout; kill -HUP 1")
        );
        await LoggedAsync(guest, "reload");
        await node.Guests.StopAsync(guest, Timeout, Cancellation);
        Assert.Contains("ready\nreload\nquit\n", Log(guest), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_BehindShellsThatPassNoSignalOn_RunsTheProgramsHandlerOnce()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        const string program = $"trap 'echo saving; sleep 0.3; echo saved; exit' TERM; {Idle}";
        Guest guest = await node.RunAsync(
            node.Release(Script($"export P=\"{program}\"; sh -c 'sh -c \"$P\"; :'; :"), Isolation.Namespace),
            Cancellation
        );
        await LoggedAsync(guest, "ready");

        await node.Guests.StopAsync(guest, Timeout, Cancellation);

        Assert.StartsWith("ready\nsaving\nsaved\n", Log(guest), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_BackgroundJobIgnoresTheStopSignal_DoesNotWaitForTheTimeout()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        ReleaseManifest manifest = Script($"sleep 600 & trap exit QUIT; {Idle}") with { StopSignal = "SIGQUIT" };
        Guest guest = await node.RunAsync(node.Release(manifest, Isolation.Namespace), Cancellation);
        await LoggedAsync(guest, "ready");

        await node.Guests.StopAsync(guest, TimeSpan.FromMinutes(5), Cancellation).WaitAsync(Timeout, Cancellation);

        Assert.Contains("The guest was stopped.", Log(guest), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_OfACrashWhileTheDaemonIsDown_IsComplete()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        const string asNobody = "setpriv --reuid=65534 sh -c 'seq 100000 >/dev/stdout'";
        Guest guest = await node.RunAsync(
            node.Release(Script($"echo 0; {WaitForGo}; {asNobody}; kill -9 $$"), Isolation.Namespace),
            Cancellation
        );
        await node.StopDaemonAsync();

        Go(node, guest);
        await guest.Record.Process!.WaitAsync().WaitAsync(Timeout, Cancellation);
        await node.StartDaemonAsync();
        Assert.Equal(
            string.Join('\n', Enumerable.Range(0, 100_001))
                + "\nvmproxy init: The application exited by itself, with status 137.\n",
            Log(guest)
        );
    }

    [Fact]
    public async Task Stop_InterruptedByADaemonRestart_KeepsTheReleasesTimeout()
    {
        await using GuestNode node = await GuestNode.StartAsync(
            options: new GuestOptions { NodeId = "", RecoveryStopTimeout = TimeSpan.Zero }
        );
        ReleaseManifest manifest = Script($"trap 'echo saving; {WaitForGo}; echo saved; exit' TERM; {Idle}") with
        {
            StopTimeoutSeconds = 3600,
        };
        Guest guest = await node.RunAsync(node.Release(manifest, Isolation.Namespace), Cancellation);
        await LoggedAsync(guest, "ready");
        using var shutdown = new CancellationTokenSource();
        Task stop = node.Guests.StopAsync(guest, TimeSpan.FromHours(1), shutdown.Token);
        await LoggedAsync(guest, "saving");
        await shutdown.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stop);
        await node.StopDaemonAsync();
        await node.StartDaemonAsync();

        Go(node, guest);
        await Wait.UntilAsync(() => node.Guests.Guests.Count == 0);
        Assert.StartsWith("ready\nsaving\nsaved\n", Log(guest), StringComparison.Ordinal);
        node.AssertNothingLeft(guest.Slot);
    }

    [Fact]
    public async Task Limits_AreVisibleToJava()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        Guest guest = await node.RunAsync(
            node.Release(Script(Idle) with { Memory = "256M", Cpus = 0.9 }, Isolation.Namespace),
            Cancellation
        );

        string settings = await node.ShellAsync(guest, "java -Xlog:gc+init -XX:+UseG1GC -version");
        Assert.Contains(" 1 available", settings, StringComparison.Ordinal);
        Assert.Contains("Memory: 256M", settings, StringComparison.Ordinal);
        // With cgroup v1, the top folder is only a tmpfs that runc creates for the mount points.
        Assert.Equal("", await node.ShellAsync(guest, "find /sys/fs/cgroup -mindepth 1 -writable -o -name 'vmproxy-*'"));
    }

    [Fact]
    public async Task Hook_WithALineLargerThanTheAgentsHeap_ReturnsItsEnd()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        Guest guest = await node.RunAsync(node.Release(Script(Idle), Isolation.Namespace), Cancellation);
        Assert.EndsWith("end", await node.ShellAsync(guest, "head -c 20000000 /dev/zero; echo end"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Worker_ThatIgnoresItsSignal_GetsItOnceAndIsKilledAlone()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        ReleaseManifest manifest = Script("exec sleep 600") with { Worker = ["/bin/sh", "-c", $"trap 'echo term' TERM; {Idle}"] };
        Guest guest = await node.RunAsync(node.Release(manifest, Isolation.Namespace), Cancellation);
        await SendAsync(GuestCommandKind.StartWorker);
        await SendAsync(GuestCommandKind.StartWorker);
        await LoggedAsync(guest, "ready");

        await SendAsync(GuestCommandKind.DrainWorker);
        await LoggedAsync(guest, "term");
        await SendAsync(GuestCommandKind.StopWorker);

        Assert.StartsWith("ready\nterm\nvmproxy init: The worker is killed", Log(guest), StringComparison.Ordinal);
        Assert.False(guest.Ended.IsCompleted);

        Task SendAsync(GuestCommandKind kind) =>
            node.Guests.RunAsync(guest, GuestCommand.Of(kind, TimeSpan.FromSeconds(3)), Cancellation);
    }

    [Fact]
    public async Task Worker_ThatCrashes_IsReportedAndRestarted()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        var crashed = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Guests.WorkerCrashed += (_, status) => crashed.TrySetResult(status);
        ReleaseManifest manifest = Script($"mkdir /srv/state/once && exit 3; trap 'sleep 0.2; echo done; exit' TERM; {Idle}");
        Guest guest = await node.RunAsync(
            node.Release(manifest with { Worker = manifest.Start }, Isolation.Namespace),
            Cancellation
        );

        await node.Guests.RunAsync(guest, GuestCommand.Of(GuestCommandKind.StartWorker, Timeout), Cancellation);

        Assert.Equal(3, await crashed.Task.WaitAsync(Timeout, Cancellation));
        await LoggedAsync(guest, "ready");
        await node.Guests.StopAsync(guest, Timeout, Cancellation);
        Assert.Contains("ready\ndone\n", Log(guest), StringComparison.Ordinal);
    }

    private static ReleaseManifest Script(string script) =>
        new()
        {
            Application = "app",
            Version = new Version(1, 0),
            Start = ["/bin/sh", "-c", script],
            State = ["/srv/state"],
        };

    private static void Go(GuestNode node, Guest guest) =>
        File.WriteAllText(Path.Combine(GuestFolders.State(node.Options, guest.Application, guest.Version, 0), "go"), "");

    private static string Log(Guest guest) => File.ReadAllText(guest.LogPath);

    private static Task LoggedAsync(Guest guest, string line) =>
        Wait.UntilAsync(() => Log(guest).Contains(line + "\n", StringComparison.Ordinal));
}

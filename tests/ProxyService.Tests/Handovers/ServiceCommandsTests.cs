using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Upgrades;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Handovers;

/// <summary>The scenario HostDay runs these commands through systemd.</summary>
public sealed class ServiceCommandsTests
{
    [Fact]
    public async Task Stop_AndStart_BringBothVersionsBackInTheirRoles()
    {
        await using NodeHarness node = await StopBothAsync();
        Assert.Empty(node.Guests.All);
        Assert.Contains("systemctl", Assert.Single(node.Get<StoppedServices>().Warnings), StringComparison.Ordinal);

        await StartAsync(node);

        Assert.Equal(One.Version, node.Open());
        await node.UntilAsync(() => node.Guests.All.Count == 2);
        Assert.Empty(node.Get<StoppedServices>().Warnings);
    }

    [Fact]
    public async Task Stop_OutlastsTheDaemon()
    {
        await using NodeHarness first = await StopBothAsync();

        await using NodeHarness node = await first.KilledAsync(first.Guests.Survivors());
        // The harness keeps only the data folder.
        Directory.Move(first.Root + "/run/stopped", node.Root + "/run/stopped");
        await node.Daemon.StartAsync(NodeHarness.Cancellation);
        await node.PassAsync(TimeSpan.FromMinutes(1));

        Assert.Empty(node.Guests.All);
        await StartAsync(node);
        Assert.Equal(One.Version, node.Open());
    }

    [Fact]
    public async Task Start_ThatFails_LeavesTheApplicationStopped()
    {
        await using NodeHarness node = await StopBothAsync();
        node.Guests.Before = (_, _, _) => throw new RefusalException(ProblemCode.GuestFailed, "The data is damaged.");

        var error = await Assert.ThrowsAsync<RefusalException>(() => StartAsync(node));

        Assert.Contains("The data is damaged.", error.Message, StringComparison.Ordinal);
        Assert.True(node.Get<StoppedServices>().Contains("db"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Boot_AfterAStop_RecordsWhetherTheFilesHaveChanged(bool isRestored)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        var marks = node.Get<RestoreMarks>();
        string root = node.Data.StorageOf(One).Root;
        Directory.CreateDirectory(root + "/state/0");
        marks.NoteStop("db");
        File.SetLastWriteTimeUtc(root + "/stopped", DateTime.UtcNow.AddMinutes(isRestored ? -1 : 1));

        await marks.NoteBootAsync(One, NodeHarness.Cancellation);

        Assert.Equal(isRestored, marks.IsRestored(One));
    }

    [Fact]
    public async Task Request_WhileStopped_NamesSystemctl()
    {
        await using NodeHarness node = await StopBothAsync();

        var error = Assert.Throws<RefusalException>(() => node.UpgradeRunner.Request(One, source: null, isolation: null));

        Assert.EndsWith("Start that unit again with systemctl.", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("start", "has no active version")]
    [InlineData("reload", "has no active version")]
    public async Task Command_WithoutAVersion_Fails(string action, string text)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();

        Assert.Contains(text, (await node.RefusalAsync("POST", $"/v1/units/db/{action}")).Title, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reload_OfAReleaseWithoutTheScript_Fails()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();

        Assert.Equal(ProblemCode.HookMissing, (await node.RefusalAsync("POST", "/v1/units/db/reload")).Code);
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("/usr/bin", null, true)]
    [InlineData("/opt/valkey/bin", null, false)]
    [InlineData(null, "trixie.tar", false)]
    public void Package_StopsOnlyItsOwnPrograms(string? bin, string? usr, bool isSame)
    {
        ReleaseManifest imported = Release(One).Manifest;
        Dictionary<string, string> variables = bin is null ? [] : new() { ["REDIS_BIN"] = bin };

        Assert.Equal(isSame, PackageScripts.HaveSamePrograms(imported, imported with { Environment = variables, Usr = usr }));
    }

    [Fact]
    public void StandIn_OfAFurtherUnit_RefusesToStop()
    {
        string[] lines = StandInText.Of("db", ["/opt/a b/%vmproxy", "unit"], null, isFirst: false, canReload: false).Split('\n');

        Assert.Contains("RefuseManualStop=yes", lines);
        Assert.Equal(
            ["""ExecStart=+/usr/bin/env -- "/opt/a b/%%vmproxy" "unit" "start" "db" """.TrimEnd()],
            lines.Where(line => line.Contains("=+", StringComparison.Ordinal))
        );
    }

    private static async Task<NodeHarness> StopBothAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.Get<ServiceCommands>().StopAsync("db", NodeHarness.Cancellation);
        return node;
    }

    private static async Task StartAsync(NodeHarness node)
    {
        Task started = node.Get<ServiceCommands>().StartAsync("db", NodeHarness.Cancellation);
        await node.UntilAsync(() => started.IsCompleted);
        await started;
    }
}

using FakeNode;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Signing;
using VersionManager.Fleet.Stopping;
using static VersionManager.Fleet.Tests.CannedFleet;

namespace VersionManager.Fleet.Tests.Stopping;

public sealed class StopTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private static readonly Version Old = new(1, 0);
    private static readonly StopVersionRequest Request = new(DrainSeconds: 0, Obsolete: true, RemoveState: false, Force: false);
    private static readonly AppVersionInfo Stopping = Known("1.0", AppVersionState.Stopping);
    private static readonly CannedAnswer Obsolete = Versions(Known("1.0", AppVersionState.Obsolete));

    [Fact]
    public async Task Check_ActiveOnOneNode_RefusesDespiteConsent()
    {
        fleet.Reset("2.0");
        fleet[0].On("GET /v1/traffic", Traffic("1.0"));

        Assert.Null(await CheckAsync(Request with { Force = true }, "Access"));

        var error = Assert.IsType<NodeException>(Assert.Single(fleet.Output.Errors));
        Assert.Equal((NodeErrorKind.CutoverRequired, "n1"), (error.Kind, error.Node));
    }

    [Fact]
    public async Task Check_CrashedVersionWithState_NeedsConsentToSkipTheFinalMigration()
    {
        fleet.Reset();
        AppVersionInfo crashed = Known("1.0", AppVersionState.Failed) with { StatePath = ["/state"], IsRestartable = false };
        fleet[1].On("GET /v1/versions", Versions(crashed, Known("2.0")));

        Assert.Null(await CheckAsync(Request));
        Assert.NotNull(await CheckAsync(Request, "NoFinalMigration"));

        Assert.Contains("web 1.0 is not running on n2", Assert.Single(fleet.Output.Errors).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "unsavedFolders":["/up"] """, "1.0", true)]
    [InlineData(""" "warning":"It writes to /up. [FilesInMemory]" """, "1.0", true)]
    [InlineData(""" "warning":"It writes to /tmp." """, "1.0", false)]
    [InlineData(""" "unsavedFolders":["/up"] """, "2.0", false)]
    public async Task Check_FilesInMemory_NeedConsent(string report, string version, bool isRefused)
    {
        fleet.Reset();
        fleet[1].On("GET /v1/app-health", $$"""[{"application":"web","version":"{{version}}",{{report}}}]""");

        Assert.Equal(isRefused, await CheckAsync(Request, "StopsApplication") is null);
        Assert.NotNull(await CheckAsync(Request, "FilesInMemory"));
    }

    [Fact]
    public async Task Check_RecentUse_Warns()
    {
        fleet.Reset();
        fleet[0].On("GET /v1/usage", Usage(openFlows: 0));

        Assert.NotNull(await CheckAsync(Request));

        Assert.Matches(@"^n1: web 1.0 was used \d+ s ago; lately by client 192.0.2.9", Assert.Single(fleet.Output.Warnings));
    }

    [Theory]
    [InlineData(null, "n1, n2")]
    [InlineData("2.0", "")]
    public async Task Drain_Strategy_OnlyNodesWithClients(string? active, string expected)
    {
        fleet.Reset(active);

        Assert.Equal(expected, NodeNames.Of(FleetDrain.NodesOf((await CheckAsync(Request))!, Old)));
    }

    [Fact]
    public async Task Drain_OpenConnections_WaitsAndThenDisconnects()
    {
        fleet.Reset();
        fleet[0].On("GET /v1/usage", Usage(openFlows: 2), Usage(openFlows: 0));

        await new FleetDrain("web", Old, TimeSpan.FromMinutes(1), fleet.Work).RunAsync(fleet.Nodes);

        Assert.Equal(["Open client connections: 2"], fleet.Output.Statuses);
        Assert.Equal(["n1 clients", "n2 clients"], fleet.Changes);
    }

    [Fact]
    public async Task Stop_MigrationAndRestart_WaitsForBoth()
    {
        AppVersion stopped = await StopAsync([Versions(Stopping with { MigratingTo = new(2, 0) }), .. Outage, Obsolete]);

        Assert.Equal(AppVersionState.Obsolete, stopped.State);
        Assert.Equal(["Migrating its state to 2.0", "Waiting for the daemon, which does not respond"], fleet.Output.Statuses);
        Assert.Equal(["n1 stop"], fleet.Changes);
    }

    [Fact]
    public async Task Stop_MigrationFailsAfterTheTombstone_Fails()
    {
        var error = await Assert.ThrowsAsync<NodeException>(() =>
            StopAsync(Versions(Stopping with { Reason = "web 1.0 was not stopped: no space left." }))
        );

        Assert.Equal(NodeErrorKind.MigrationFailed, error.Kind);
    }

    [Fact]
    public async Task Stop_CutsRequests_CountsThemAndWarns()
    {
        AppVersion stopped = await StopAsync(
            Versions(Known("1.0", AppVersionState.Obsolete) with { CutRequests = 2, CutConnections = 1 })
        );

        Assert.Equal(2, stopped.CutRequests);
        Assert.Contains(
            "cut off 2 requests and 1 open connection",
            Assert.Single(fleet.Output.Warnings),
            StringComparison.Ordinal
        );
    }

    private static CannedAnswer Usage(int openFlows) =>
        new(
            200,
            $$"""
            [{"application":"web","version":"1.0","state":"Running","openFlows":{{openFlows}},"inFlight":0,"requests":7,
              "bytesIn":1,"bytesOut":1,"lastUse":"{{DateTimeOffset.UtcNow:O}}",
              "users":[{"kind":"Client","address":"192.0.2.9","openFlows":{{openFlows}}}]}]
            """
        );

    private Task<TrafficSurvey?> CheckAsync(StopVersionRequest request, string? accept = null) =>
        new StopCheck(Old, request, fleet.Work with { Consent = Consent.Parse(accept) }).RunAsync(
            "web",
            fleet.Nodes,
            RecordSigner.None
        );

    private Task<AppVersion> StopAsync(params CannedAnswer[] versions)
    {
        fleet.Reset();
        fleet[0].On("GET /v1/versions", versions);
        return new VersionStop("web", Old, Request, RecordSigner.None, fleet.Output).RunAsync(
            fleet.First,
            fleet.Work.Cancellation
        );
    }
}

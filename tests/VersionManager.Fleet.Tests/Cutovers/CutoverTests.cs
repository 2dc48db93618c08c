using FakeNode;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Signing;
using static VersionManager.Fleet.Tests.CannedFleet;

namespace VersionManager.Fleet.Tests.Cutovers;

public sealed class CutoverTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private static readonly CannedAnswer Committed = Traffic("2.0", Cutover(CutoverState.Committed));

    [Fact]
    public async Task Plan_ActiveVersionIsDown_DoesNotGoBack()
    {
        fleet.Reset("2.0");
        fleet[0].On("GET /v1/versions", Versions(Known("1.0"), Known("2.0", AppVersionState.Failed)));

        Assert.Equal(new Version(2, 0), Assert.Single(await PlanAsync(fleet.Nodes[0])).Request.Version);
    }

    [Fact]
    public async Task Plan_VersionIsStarting_WaitsForIt()
    {
        fleet.Reset("1.0");
        fleet[0].On("GET /v1/versions", Versions(Known("1.0"), Known("2.0", AppVersionState.Upgrading)));
        fleet[0].On("GET /v1/upgrades", Upgrade("Running", "false"), Upgrade("Waiting", "true"));

        Assert.Equal(new Version(2, 0), Assert.Single(await PlanAsync(fleet.Nodes[0])).Request.Version);
        Assert.Equal(2, fleet[0].Requests.Count(line => line.StartsWith("GET /v1/upgrades", StringComparison.Ordinal)));

        static CannedAnswer Upgrade(string state, string awaitsOperator) =>
            new(
                200,
                $$"""
                {"sequence":1,"items":[{"application":"web","version":"2.0","state":"{{state}}","step":"Register","attempt":1,
                 "started":"2026-01-02T03:04:05Z","bytesCopied":0,"bytesReceived":0,"awaitsOperator":{{awaitsOperator}},
                 "steps":[{"step":"Register","state":"{{state}}","milliseconds":1}]}]}
                """
            );
    }

    [Fact]
    public async Task Plan_ClusterMemberIsDown_AnotherCoordinatesAndListsIt()
    {
        fleet.Reset("1.0", isClustered: true);
        await fleet.First.RefreshAsync(fleet.Work.Cancellation);
        fleet[0].On("GET /v1/node", CannedAnswer.Problem("DiskFull", "Down.", 507));

        PlannedCutover cutover = Assert.Single(await PlanAsync(fleet.Nodes));

        Assert.Equal("n2", cutover.Coordinator.Name);
        Assert.Contains("192.0.2.1", cutover.Request.Members!);
        Assert.Contains("Down.", Assert.Single(fleet.Output.Warnings), StringComparison.Ordinal);
        Assert.Empty(fleet.Changes);
    }

    [Fact]
    public async Task Run_DaemonRestarts_KeepsFollowing()
    {
        AppCutover? result = await RunAsync([Traffic("1.0", Cutover(CutoverState.Running)), .. Outage, Committed]);

        Assert.Equal(TimeSpan.FromMilliseconds(120), result!.Pause);
        Assert.Contains("Reconnecting", fleet.Output.Statuses);
        Assert.Equal(["n1 switch"], fleet.Changes);
    }

    [Fact]
    public async Task Run_CutoverIsNoLongerReported_ActiveVersionDecides()
    {
        Assert.Equal(new Version(2, 0), (await RunAsync(Traffic("2.0")))!.To);
        Assert.Equal(
            NodeErrorKind.CutoverAborted,
            (await Assert.ThrowsAsync<NodeException>(() => RunAsync(Traffic("1.0")))).Kind
        );
    }

    [Fact]
    public async Task Run_ClientsStayPaused_Fails()
    {
        var error = await Assert.ThrowsAsync<NodeException>(() =>
            RunAsync(Traffic("2.0", Cutover(CutoverState.Committed), pause: "No key."))
        );

        Assert.Equal(NodeErrorKind.ClientsPaused, error.Kind);
        Assert.EndsWith("No key.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_CoordinatorIsSilent_MemberReportsTheAbort()
    {
        fleet.Reset("1.0", isClustered: true);
        PlannedCutover cutover = Assert.Single(await PlanAsync(fleet.Nodes));
        fleet[0]
            .On(
                "POST /v1/traffic/web/switch",
                Cutover(CutoverState.Running).Replace("1\"]", "1\",\"192.0.2.2\"]", StringComparison.Ordinal)
            );
        fleet[0].On("GET /v1/traffic", Committed with { After = fleet[0].Held });
        fleet[1].On("GET /v1/traffic", Traffic("1.0", Cutover(CutoverState.Aborted, "It is gone.")));

        var error = await Assert.ThrowsAsync<NodeException>(new CutoverRunner(cutover, fleet.Work).RunAsync);

        Assert.Equal(NodeErrorKind.CutoverAborted, error.Kind);
        Assert.EndsWith("1.0 is still active. It is gone.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_CopyOnly_ReturnsWhenItWaits()
    {
        fleet.Reset("1.0");
        PlannedCutover cutover = Assert.Single(await PlanCopyAsync());
        fleet[0].On("POST /v1/traffic/web/copy", Copy("false"));
        fleet[0].On("GET /v1/traffic", Traffic("1.0", Copy("false")), Traffic("1.0", Copy("true")));

        Assert.True((await new CutoverRunner(cutover, fleet.Work).RunAsync())!.IsWaiting);
        Assert.Equal(["n1 copy"], fleet.Changes);
    }

    [Fact]
    public async Task Plan_CopyOnlyDuringACutover_FollowsOnlyACopy()
    {
        fleet.Reset("1.0");
        fleet[0].On("POST /v1/traffic/web/plan", CannedAnswer.Problem("CutoverInProgress", "Busy.", 409));
        fleet[0].On("GET /v1/traffic", Traffic("1.0", Copy("false")));
        Assert.NotNull(Assert.Single(await PlanCopyAsync()).Running);

        fleet[0].On("GET /v1/traffic", Traffic("1.0", Cutover(CutoverState.Running)));
        Assert.Empty(await PlanCopyAsync());
    }

    [Fact]
    public async Task Review_PlanIgnoresCopyOnly_IsNotSigned()
    {
        fleet.Reset("1.0");
        PlannedCutover cutover = Assert.Single(await PlanCopyAsync());

        Assert.Equal(
            "switches in spite of -CopyOnly",
            PlanReview.FindFault(cutover.Request, cutover.Plan!, new Dictionary<string, TrafficInfo>())
        );
    }

    private static string Copy(string isWaiting) =>
        Cutover(CutoverState.Running)
            .Replace("\"Commit\"", $"\"PreCopy\",\"copyOnly\":true,\"isWaiting\":{isWaiting}", StringComparison.Ordinal);

    private Task<IReadOnlyList<PlannedCutover>> PlanCopyAsync() =>
        new SwitchPlanner(new(null, false, false, [], []) { CopyOnly = true }, fleet.Work).PlanAsync("web", [fleet.Nodes[0]], []);

    private Task<IReadOnlyList<PlannedCutover>> PlanAsync(params NodeReference[] nodes) =>
        new SwitchPlanner(new(null, false, false, [], []), fleet.Work).PlanAsync("web", nodes, []);

    private async Task<AppCutover?> RunAsync(params CannedAnswer[] traffic)
    {
        fleet.Reset("1.0");
        PlannedCutover cutover = Assert.Single(await PlanAsync(fleet.Nodes[0]));
        fleet[0].On("POST /v1/traffic/web/switch", Cutover(CutoverState.Running));
        fleet[0].On("GET /v1/traffic", traffic);
        return await new CutoverRunner(cutover, fleet.Work).RunAsync();
    }
}

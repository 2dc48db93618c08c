using FakeNode;

namespace VersionManager.Fleet.Tests.Surveys;

public sealed class SurveyTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    [Theory]
    [InlineData(null, false, true)]
    [InlineData("1.0", true, true)]
    [InlineData("2.0", true, false)]
    public async Task Ask_Strategy_DecidesWhatTheOldVersionNeeds(string? active, bool needsCutover, bool mayServe)
    {
        fleet.Reset(active);

        TrafficSurvey survey = await TrafficSurvey.AskAsync(fleet.Work, [.. fleet.Nodes, .. fleet.Nodes], "web", []);

        Assert.Equal(["192.0.2.1", "192.0.2.2"], survey.Addresses);
        Assert.Equal("n1, n2", survey.Names);
        Assert.Equal(needsCutover, survey.NeedsCutover);
        Assert.Equal(mayServe, survey.Nodes[0].MayServe(new(1, 0)));
        Assert.Equal(active == "1.0", survey.Nodes[0].HoldsData(new(1, 0)));
    }

    [Fact]
    public async Task Ask_ExcludedNode_IsNotContacted()
    {
        fleet.Reset();

        TrafficSurvey survey = await TrafficSurvey.AskAsync(fleet.Work, fleet.Nodes, "web", [new("N2"), new("n9")]);

        Assert.Equal("n1", survey.Names);
        Assert.Equal(["n9"], survey.UnmatchedExclusions);
        Assert.Empty(fleet[1].Requests);
    }

    [Fact]
    public async Task Ask_SilentNode_TimesOut()
    {
        fleet.Reset();
        fleet[0].On("GET /v1/node", new CannedAnswer(200, "{}", fleet[0].Held));

        TrafficSurvey survey = await TrafficSurvey.AskAsync(
            fleet.Work with
            {
                Timeout = TimeSpan.FromMilliseconds(50),
            },
            fleet.Nodes[..1],
            "web",
            []
        );

        Assert.Equal(NodeErrorKind.TimedOut, Assert.IsType<NodeException>(Assert.Single(survey.Failures).Error).Kind);
    }

    [Fact]
    public async Task Require_NodeFails_ThrowsInsteadOfReporting()
    {
        fleet.Reset();
        fleet[1].On("POST /v1/traffic/web/members", CannedAnswer.Problem("DiskFull", "Full.", 507));

        var error = await Assert.ThrowsAsync<ProblemException>(() =>
            fleet.Work.RequireAsync(work =>
                work.TellAsync(fleet.Nodes, (node, token) => node.Client.AddMembersAsync("web", [], token))
            )
        );

        Assert.Equal("n2", error.Node);
        Assert.Empty(fleet.Output.Errors);
    }
}

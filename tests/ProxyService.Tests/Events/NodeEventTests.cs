using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Events;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Events;

/// <summary>What a daemon records.</summary>
public sealed class NodeEventTests
{
    private const string Id = "0123456789abcdef";

    private static readonly TestRelease One = TestRelease.Of("web", "1.0"),
        Two = TestRelease.Of("web", "2.0");

    [Fact]
    public async Task Publish_IsOneRequestWithBothNames_AndSurvivesARestart()
    {
        NodeHarness first = await NodeHarness.StartAsync();
        first.Client.DefaultRequestHeaders.Add(AppEventInfo.OperatorHeader, "zo%C3%AB%1b@laptop");
        await first.RunAsync(One);
        await first.StopAsync();
        await using NodeHarness node = await NodeHarness.StartAsync(first.Root, first.Guests.Survivors());

        AppEventInfo request = Assert.Single(await EventsAsync(node, EventKind.Request));
        Assert.Equal(("Publish web 1.0.", @"zoë\x1b@laptop"), (request.Message, request.Operator));
        Assert.EndsWith(Environment.UserName, request.User, StringComparison.Ordinal);
        Assert.Null(Assert.Single(await EventsAsync(node, EventKind.Started)).User);
        Assert.Single(await EventsAsync(node, EventKind.Promoted));
    }

    [Fact]
    public async Task Secrets_InSettingsCommandsAndOutput_AreNotRecorded()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.SendAsync("PUT", "/v1/settings/web/KEY", """{"value":"hunter2","isSecret":true}""");
        await node.SendAsync("PUT", "/v1/settings/web/KEY=hunter3", """{"value":"x"}""");
        await node.SendAsync("POST", "/v1/guests/web/1.0/commands", """{"command":["psql","hunter4"],"timeoutSeconds":5}""");
        node.Guests.End(One.Key, "wrong password\nhunter2");

        Assert.Equal(
            [
                "Publish web 1.0.",
                "Set KEY of web.",
                "Set a setting of web: refused with InvalidRequest.",
                "Run a command in web 1.0 (psql).",
            ],
            (await EventsAsync(node, EventKind.Request)).Select(entry => entry.Message)
        );
        Assert.Equal("web 1.0 crashed: wrong password ***", Assert.Single(await EventsAsync(node, EventKind.Crashed)).Message);
    }

    [Fact]
    public async Task Lock_RenewalsAndRetries_AreNotRecorded()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        foreach (char name in "aabab")
            await node.SendAsync("PUT", "/v1/rollouts/web/lock", $$"""{"token":"{{name}}","holder":"{{name}}","seconds":9}""");
        Assert.Equal(
            ["Took the rollout lock of web.", "Was denied the rollout lock of web, which a holds."],
            (await EventsAsync(node, EventKind.Lock)).Select(entry => entry.Message)
        );
    }

    [Fact]
    public async Task Rollout_WithACrashingCanary_LinksEveryEventToIt()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.PublishAsync(Two, start: false);
        await PutAsync(RolloutState.Running);
        await UntilAsync(EventKind.Started, EventKind.Canary);
        node.Guests.End(Two.Key, "exit status 1");
        await UntilAsync(EventKind.Crashed, EventKind.CanaryRemoved);
        await PutAsync(RolloutState.RolledBack);
        await UntilAsync(EventKind.Tombstone, EventKind.Stopped);

        AppEventInfo[] revisions = await EventsAsync(node, EventKind.Rollout);
        Assert.Equal([RolloutState.Running, RolloutState.RolledBack], revisions.Select(entry => entry.State));
        Assert.All(revisions, entry => Assert.True(entry is { Stage: MemberStage.Canary, User: not null }));

        Task UntilAsync(params string[] kinds) =>
            node.UntilAsync(() =>
                !kinds.Except(node.Get<EventJournal>().Read(new(Rollout: Id)).Select(entry => entry.Kind)).Any()
            );

        Task PutAsync(RolloutState state)
        {
            RolloutMember member = new("n1", $"{node.Address}", MemberStage.Canary);
            var record = new RolloutRecord("web", Id, 1, Two.Key.Version, 0, state, [member], new()) { Canary = new(10) };
            return node.SendAsync(
                "PUT",
                "/v1/rollouts/web",
                JsonSerializer.Serialize(RolloutEnvelope.Of(record), ContractsJson.Default.RolloutEnvelope)
            );
        }
    }

    [Fact]
    public async Task Cutover_WithAnUnwritableJournal_CommitsAndIsWrittenLater()
    {
        NodeHarness first = await NodeHarness.StartAsync();
        await first.StopAsync();
        Directory.Delete(first.Data.Events, recursive: true);
        await File.WriteAllTextAsync(first.Data.Events, "not a folder", NodeHarness.Cancellation);
        await using NodeHarness node = await NodeHarness.StartAsync(first.Root, new FakeGuestHost());
        await node.RunBothAsync();
        CutoverInfo cutover = await node.SwitchAsync(CutoverNode.Two);
        Assert.Equal(CutoverState.Committed, cutover.State);

        File.Delete(node.Data.Events);
        await node.UntilAsync(() => new EventFiles(node.Data.Events, "node").Read().Any(entry => entry.Id == cutover.Id));
    }

    [Fact]
    public async Task EveryChangingRoute_WithAnEmptyBody_IsDescribedInWords()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        foreach (string[] route in node.Paths.Select(path => path.Split(' ')).Where(route => route[0] != "GET"))
            await node.SendAsync(route[0], route[1].Replace("{application}", "web").Replace("{version}", "1.0"), "{}");
        AppEventInfo[] requests = await EventsAsync(node, EventKind.Request);
        Assert.True(requests.Length > 20);
        Assert.All(requests, entry => Assert.DoesNotMatch("/v1/|InternalError", entry.Message));
    }

    [Fact]
    public async Task InvalidQueriesAndResults_AreRefused()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        foreach (string query in new[] { "count=0", "count=1001", "after=x", "since=yesterday" })
            Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("GET", $"/v1/events?{query}")).Code);
        foreach (string result in new[] { "null", "{}", """{"gate":"a","message":"b","value":1e999}""" })
            Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("POST", "/v1/events", Body(result))).Code);
        await node.SendAsync("POST", "/v1/events", Body("""{"gate":"a","message":"b","value":2}"""));
        Assert.Equal(2, Assert.Single(await EventsAsync(node, EventKind.Gate)).Gate!.Value);

        static string Body(string result) =>
            $$"""{"id":"{{Guid.NewGuid()}}","application":"web","version":"2.0","rollout":"{{Id}}","results":[{{result}}]}""";
    }

    [Fact]
    public async Task Comparison_OfAGate_IsValidatedAndRedacted()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("PUT", "/v1/settings/web/KEY", """{"value":"hunter2","isSecret":true}""");

        Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("POST", "/v1/events", Body("null"))).Code);
        await node.SendAsync("POST", "/v1/events", Body("""{"request":"GET /","active":"19","shadow":"hunter2"}"""));

        var example = Assert.Single(await EventsAsync(node, EventKind.Gate)).Comparison!.Differences[0].Examples[0];
        Assert.Equal("19", example.Active);
        Assert.DoesNotContain("hunter2", example.Shadow, StringComparison.Ordinal);

        static string Body(string example) =>
            $$"""
                {"id":"{{Guid.NewGuid()}}","application":"web","version":"2.0","rollout":"{{Id}}",
                "results":[{"gate":"a","message":"b"}],
                "comparison":{"reason":"b","nodes":[],"noise":[],
                "differences":[{"route":"GET /","field":"$.tax","examples":[{{example}}]}] } }
                """;
    }

    private static async Task<AppEventInfo[]> EventsAsync(NodeHarness node, string kind) =>
        [
            .. (await node.GetAsync("/v1/events", ContractsJson.Default.IReadOnlyListAppEventInfo))
                .Where(entry => entry.Kind == kind)
                .Reverse(),
        ];
}

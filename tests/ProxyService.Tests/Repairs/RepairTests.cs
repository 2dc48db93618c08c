using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Writes;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Events;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Tests.Repairs;

public sealed class RepairTests
{
    private const string Writes = "/v1/writes/shop/2.0";
    private const string Repairs = Writes + "/repairs";
    private static readonly Version Bad = new(2, 0);

    [Fact]
    public async Task Repair_AfterAFailureAndARestart_ResumesAtTheFailedWrite()
    {
        await using NodeHarness node = await StartAsync();
        ConcurrentQueue<string> runs = RecordHooks(node, failing: "b");

        RepairResult first = await RepairAsync(node, "{}");
        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        ConcurrentQueue<string> later = RecordHooks(next);
        RepairResult second = await RepairAsync(next, "{}");

        Assert.Equal(["bin/repair a 1", "bin/repair b 1"], runs);
        Assert.Equal("Write 4 (POST /b): The hook exited with status 3: no such order", first.Failure);
        Assert.Equal(["bin/repair b 2", "bin/repair c 1"], later);
        Assert.Equal((2, 1, 0), (second.Repaired, second.AlreadyRepaired, second.Remaining));
        Assert.All((await next.GetAsync(Writes, ContractsJson.Default.WritePage)).Items, write => Assert.True(write.Repaired));
        await next.UntilAsync(() =>
            next.Get<EventJournal>()
                .Read(new EventQuery(Count: 10))
                .Any(entry => entry.Message == "Repaired 2 of 2 writes of shop 2.0 with the repair hook of 1.0.")
        );
    }

    [Fact]
    public async Task Repair_OfSelectedWritesWithACommand_KeepsTheJournalsOrder()
    {
        await using NodeHarness node = await StartAsync(hasHook: false);
        ConcurrentQueue<string> runs = RecordHooks(node);

        Assert.Equal(ProblemCode.HookMissing, (await node.RefusalAsync("POST", Repairs, "{}")).Code);
        Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("POST", Repairs, """{"command":[]}""")).Code);
        Assert.Equal(ProblemCode.NotFound, (await node.RefusalAsync("POST", Repairs, """{"ids":["z"],"command":["f"]}""")).Code);
        Assert.Equal(3, (await RepairAsync(node, """{"command":["fix"]}""", Writes + "/plan")).Remaining);
        await RepairAsync(node, """{"ids":["c","a"],"command":["fix"]}""");

        Assert.Equal(["fix a 1", "fix c 1"], runs);
    }

    [Fact]
    public async Task Repair_AfterTheGatewayWasKilled_NeedsTheGapAccepted()
    {
        await using NodeHarness node = await StartAsync(isClosed: false);
        ConcurrentQueue<string> runs = RecordHooks(node);

        Assert.Equal(ProblemCode.JournalIncomplete, (await node.RefusalAsync("POST", Repairs, "{}")).Code);
        Assert.Empty(runs);
        RepairResult result = await RepairAsync(node, """{"acceptGap":true}""");

        Assert.Equal((3, GapKind.Interrupted), (result.Repaired, Assert.Single(result.Gaps).Kind));
    }

    [Fact]
    public async Task Repair_WhileAnotherRuns_IsRefused()
    {
        await using NodeHarness node = await StartAsync();
        (TaskCompletionSource started, TaskCompletionSource<CommandResult> end) = (new(), new());
        node.Guests.Stream = (_, _) =>
        {
            started.TrySetResult();
            return end.Task;
        };
        Task<RepairResult> first = RepairAsync(node, """{"ids":["a"]}""");
        await started.Task;

        Task<Problem> second = node.RefusalAsync("POST", Repairs, "{}");
        while (!second.IsCompleted)
            await node.PassAsync(TimeSpan.FromSeconds(1));
        end.SetResult(new CommandResult(0, ""));

        Assert.Equal((ProblemCode.RepairInProgress, 1), ((await second).Code, (await first).Repaired));
    }

    [Fact]
    public async Task Repair_OfAVersionThatGetsWrites_IsRefused()
    {
        await using NodeHarness node = await StartAsync();

        Assert.Equal(ProblemCode.VersionInUse, (await node.RefusalAsync("POST", "/v1/writes/shop/1.0/repairs", "{}")).Code);
    }

    [Fact]
    public async Task List_InPages_HasEachWriteOnce()
    {
        await using NodeHarness node = await StartAsync();

        WritePage first = await node.GetAsync(Writes + "?count=2", ContractsJson.Default.WritePage);
        WritePage second = await node.GetAsync($"{Writes}?count=2&after={first.Next}", ContractsJson.Default.WritePage);

        Assert.Equal(["a", "b", "c"], first.Items.Concat(second.Items).Select(write => write.Id));
        Assert.Null(second.Next);
    }

    [Fact]
    public async Task Setting_ReachesTheRoutesAndSurvivesARestart()
    {
        await using NodeHarness node = await StartAsync();
        const string Settings = "/v1/gateway-settings/shop";

        Assert.Equal(
            ProblemCode.InvalidRequest,
            (await node.RefusalAsync("POST", Settings, """{"journalBytes":2000000}""")).Code
        );
        await node.SendAsync("POST", Settings, """{"journal":true}""");
        await node.SendAsync("POST", Settings, """{"trustedProxies":[]}""");
        Assert.Equal(64 << 20, node.Get<PublishedRoutes>().Of("shop").JournalBytes);
        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        Assert.Equal(64 << 20, next.Get<PublishedRoutes>().Of("shop").JournalBytes);
        await next.SendAsync("POST", Settings, """{"journal":false}""");

        Assert.Null(next.Get<PublishedRoutes>().Of("shop").JournalBytes);
    }

    private static async Task<NodeHarness> StartAsync(bool hasHook = true, bool isClosed = true)
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(
            TestRelease.Of(
                "shop",
                "1.0",
                manifest =>
                    manifest with
                    {
                        Hooks = new() { Repair = hasHook ? ["bin/repair"] : null },
                        Gateway = new()
                        {
                            Listen = "tcp/18080",
                            Upstream = 8000,
                            Reads = GatewayManifest.DefaultReads,
                            Writes = GatewayManifest.DefaultWrites,
                            Older = [404],
                            TimeoutSeconds = 10,
                            Ordered = true,
                        },
                    },
                ("bin/repair", "#!/bin/sh")
            )
        );
        var empty = new JournalRecord(DateTimeOffset.UnixEpoch, []);
        JournalRecord[] records =
        [
            empty with
            {
                Checkpoint = new([], []),
            },
            empty with
            {
                Session = "s",
                Versions = [Bad],
            },
            .. "abc".Select(id => empty with { Versions = [Bad], Write = Write($"{id}") }),
            empty with
            {
                Session = "s",
                Versions = isClosed ? [] : [Bad],
            },
        ];
        string folder = Directory.CreateDirectory(node.Get<GatewayFolders>().StateOf("shop")).FullName;
        await File.WriteAllBytesAsync(
            new SegmentFiles(folder, JournalRecord.FileName).PathOf(1),
            [
                .. records.SelectMany(
                    (record, index) =>
                        SegmentFiles.Frame(
                            JsonSerializer.SerializeToUtf8Bytes(
                                record with
                                {
                                    Number = index + 1,
                                },
                                JournalJson.Default.JournalRecord
                            )
                        )
                ),
            ]
        );
        return node;
    }

    private static JournalWrite Write(string id)
    {
        var message = new JournalMessage(new Dictionary<string, string>(), $"body of {id}", BodyState.Complete);
        return new JournalWrite(id, "POST", "/" + id, [new(Bad, WriteOutcome.Committed, 201, null)], Bad, message, message);
    }

    private static ConcurrentQueue<string> RecordHooks(NodeHarness node, string? failing = null)
    {
        ConcurrentQueue<string> runs = [];
        node.Guests.Stream = async (command, _) =>
        {
            string id = command.Environment["VM_WRITE_ID"];
            Assert.Equal(
                $"body of {id}",
                JsonSerializer.Deserialize(command.Input!, ContractsJson.Default.WriteInfo)!.Request.Body
            );
            runs.Enqueue($"{command.Arguments[0]} {id} {command.Environment["VM_REPAIR_ATTEMPT"]}");
            await command.Output!(new GuestCommandOutput { Error = "no such order\n" });
            return new CommandResult(id == failing ? 3 : 0, "");
        };
        return runs;
    }

    private static async Task<RepairResult> RepairAsync(NodeHarness node, string request, string path = Repairs)
    {
        (HttpStatusCode status, byte[] body) = await node.SendAsync("POST", path, request);
        Assert.True(status == HttpStatusCode.OK, Encoding.UTF8.GetString(body));
        return JsonSerializer.Deserialize(body, ContractsJson.Default.RepairResult)!;
    }
}

using System.Net;
using System.Runtime.Versioning;
using Microsoft.AspNetCore.Http;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayFakes;

namespace VersionManager.GatewayService.Tests.Journaling;

[SupportedOSPlatform("linux")]
public sealed class JournalTests
{
    [Theory]
    [InlineData("none")]
    [InlineData("single")]
    [InlineData("cutover")]
    public async Task Write_UnderEachStrategy_IsRecordedWithoutCredentials(string strategy)
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        FakeVersion version = await gateway.AddAsync("2.0");
        await PublishAsync(gateway, strategy, version.Route);
        gateway.Client.DefaultRequestHeaders.Add("Authorization", "Basic hunter2");
        const string Body = """{"userId": 7, "password": "hunter2"}""";

        await gateway.PutAsync("/a?n=1&token=hunter2", Body);
        await gateway.Client.GetAsync("/a");
        await gateway.Client.DeleteAsync("/missing");
        await gateway.Client.DeleteAsync("/a");
        StoredJournal journal = await StopAsync(gateway);

        Assert.Equal(["PUT /a?n=1&token=***", "DELETE /a"], journal.Writes.Select(write => $"{write.Method} {write.Target}"));
        JournalWrite put = journal.Writes[0];
        Assert.Equal(("""{"userId": 7, "password": "***"}""", "stored by 2.0"), (put.Request.Body, put.Response.Body));
        Assert.Equal([new VersionWrite(version.Version, WriteOutcome.Committed, 201, null)], put.Outcomes);
        Assert.Empty(journal.Gaps("2.0"));
        Assert.Empty(journal.Summary.Sessions);
        string file = Assert.Single(Directory.GetFiles(gateway.DataFolder, "journal-*.log"));
        Assert.DoesNotContain("hunter2", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public async Task Write_RetriedWithItsKey_IsRecordedOnceForAllVersions()
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        await PublishAsync(gateway, "none", (await gateway.AddAsync("2.0")).Route, (await gateway.AddAsync("1.0")).Route);

        await gateway.PutAsync("/a", "x", key: "k");
        await gateway.PutAsync("/a", "x", key: "k");

        JournalWrite write = Assert.Single((await StopAsync(gateway)).Writes);
        Assert.Equal(["2.0", "1.0"], write.Outcomes.Select(outcome => outcome.Version.ToString()));
        Assert.Equal(new Version(2, 0), write.RespondedBy);
    }

    [Theory]
    [InlineData("none")]
    [InlineData("single")]
    public async Task Write_ThatIsLargeOrUnconfirmed_IsAGap(string strategy)
    {
        await using TestGateway gateway = await TestGateway.StartAsync(options =>
            options with
            {
                Hold = options.Hold with { Settle = TimeSpan.FromMilliseconds(50) },
            }
        );
        FakeVersion version = await gateway.AddAsync("2.0");
        await PublishAsync(gateway, strategy, version.Route);

        await gateway.PutAsync("/large", new string('x', 200_000));
        version.Before = context =>
        {
            context.Abort();
            return Task.FromResult(true);
        };
        await gateway.PutAsync("/lost", "x", method: HttpMethod.Post);
        StoredJournal journal = await StopAsync(gateway);

        Assert.Equal(200_000, version.Store["/large"].Length);
        Assert.Equal((BodyState.Truncated, 65536), (journal.Writes[0].Request.BodyState, journal.Writes[0].Request.Body!.Length));
        Assert.Equal([GapKind.IncompleteBody, GapKind.UnknownOutcome], journal.Gaps("2.0"));
    }

    [Fact]
    public async Task Journal_TurnedOnLate_HasAGapOnlyForVersionsThatHadClients()
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        (FakeVersion one, FakeVersion two) = (await gateway.AddAsync("1.0"), await gateway.AddAsync("2.0"));
        await gateway.Daemon.AppliedAsync(
            gateway.Daemon.Publish(new GatewayRoutes(0, [two.Draining, one.Route]) { IsSingle = true })
        );
        await gateway.PutAsync("/before", "x");

        await PublishAsync(gateway, "single", two.Route, one.Draining);
        await gateway.PutAsync("/after", "x");
        StoredJournal journal = await StopAsync(gateway);

        Assert.Equal("/after", Assert.Single(journal.Writes).Target);
        Assert.Equal([GapKind.Off], journal.Gaps("1.0"));
        Assert.Empty(journal.Gaps("2.0"));
    }

    [Fact]
    public async Task Response_ThatIsSlow_DelaysNoOtherRecordAndIsComplete()
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        FakeVersion version = await gateway.AddAsync("2.0");
        var rest = new TaskCompletionSource();
        version.Before = async context =>
        {
            if (context.Request.Path != "/slow")
                return false;
            await context.Response.WriteAsync("start ");
            await rest.Task;
            await context.Response.WriteAsync("end");
            return true;
        };
        await PublishAsync(gateway, "single", version.Route);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/slow");
        using HttpResponseMessage slow = await gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await gateway.PutAsync("/quick", "x");
        await Wait.UntilAsync(() => Task.FromResult(new StoredJournal(gateway.DataFolder).Writes.Count == 1));
        rest.SetResult();

        Assert.Equal("start end", await slow.Content.ReadAsStringAsync());
        Assert.Equal(["stored by 2.0", "start end"], (await StopAsync(gateway)).Writes.Select(write => write.Response.Body));
    }

    [Fact]
    public async Task Disk_ThatIsFull_FailsNoWriteAndLeavesAGap()
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        await PublishAsync(gateway, "single", (await gateway.AddAsync("2.0")).Route);
        await Wait.UntilAsync(() => Task.FromResult(new StoredJournal(gateway.DataFolder).Summary.Sessions.Count == 1));
        // The next file is written under this name first.
        string full = Path.Combine(gateway.DataFolder, "journal-000000000003.log.new");
        File.CreateSymbolicLink(full, "/dev/full");
        await File.AppendAllTextAsync(Directory.GetFiles(gateway.DataFolder, "journal-*.log").Single(), "torn");

        using HttpResponseMessage response = await gateway.PutAsync("/lost", "x");
        await Wait.UntilAsync(() => Task.FromResult(new StoredJournal(gateway.DataFolder).Gaps("2.0").Length > 0));
        await gateway.PutAsync("/kept", "x");
        StoredJournal journal = await StopAsync(gateway);

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal("/kept", Assert.Single(journal.Writes).Target);
        JournalGap gap = Assert.Single(journal.Summary.GapsOf(new Version(2, 0)));
        Assert.Equal((GapKind.NotWritten, 1), (gap.Kind, gap.Count));
    }

    private static Task PublishAsync(TestGateway gateway, string strategy, params GatewayRoute[] routes) =>
        gateway.Daemon.AppliedAsync(
            gateway.Daemon.Publish(
                new GatewayRoutes(0, routes)
                {
                    IsSingle = strategy == "single",
                    IsExclusive = strategy == "cutover",
                    JournalBytes = 1 << 20,
                }
            )
        );

    private static async Task<StoredJournal> StopAsync(TestGateway gateway)
    {
        await gateway.StopGatewayAsync();
        return new StoredJournal(gateway.DataFolder);
    }
}

using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Tests.Journaling;

public sealed class JournalQueueTests
{
    [Fact]
    public async Task RejectedWrites_WhileTheDiskHangs_DoNotPileUp()
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        TimeProvider time = TimeProvider.System;
        using var writer = new JournalWriter(
            new JournalFile(gateway.DataFolder, time),
            [],
            time,
            NullLogger<JournalWriter>.Instance
        );
        // It is not started, so nothing leaves its queue.
        var journal = new WriteJournal(gateway.Service<LiveRoutes>(), writer, time);
        var context = new DefaultHttpContext();
        var version = new Version(1, 0);

        int queued = 0;
        for (int i = 0; i < 20_000; i++)
        {
            WriteCapture capture = journal.Begin(context, version);
            capture.Acknowledge();
            capture.Finish([], null, isResponseBroken: false);
            queued += capture.IsQueued ? 1 : 0;
        }

        Assert.InRange(queued, 1, 17_000);
    }
}

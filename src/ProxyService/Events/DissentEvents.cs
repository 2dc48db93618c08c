using VersionManager.Contracts.Control;
using VersionManager.Hosting;
using VersionManager.ProxyService.Gateways;

namespace VersionManager.ProxyService.Events;

/// <summary>Reports the versions that gateways have outvoted, each at most once a minute.</summary>
internal sealed partial class DissentEvents(
    EventRecorder events,
    PublishedRoutes routes,
    IGateways gateways,
    TimeProvider clock,
    ILogger<DissentEvents> log
) : SupervisedLoop(clock)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan EventInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(string Application, Version? Version), (Dissent Dissent, long Timestamp)> _reported = [];

    /// <summary>Records a dissent, unless it or a recent one of its version has been recorded.</summary>
    public void Report(string application, Dissent dissent)
    {
        if (
            _reported.TryGetValue((application, dissent.Version), out var last)
            && (last.Dissent == dissent || Clock.GetElapsedTime(last.Timestamp) < EventInterval)
        )
            return;
        _reported[(application, dissent.Version)] = (dissent, Clock.GetTimestamp());
        string what = dissent.Version is null
            ? $"The versions of {application} had no majority"
            : $"{application} {dissent.Version} was outvoted";
        string message = $"{what} on {dissent.Route}: {dissent.Field} differs ({dissent.Count} so far).";
        events.Record(new(EventKind.Dissent, application, dissent.Version, message, EventSeverity.Warning));
    }

    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await routes.WaitForVotingAsync(stoppingToken);
        await Task.Delay(PollInterval, Clock, stoppingToken);
        foreach (string application in routes.Voting)
        {
            foreach (Dissent dissent in (await gateways.UsageAsync(application, stoppingToken))?.Votes?.Dissents ?? [])
                Report(application, dissent);
        }
    }

    protected override void ReportFailure(Exception exception, int inARow) => Failed(log, exception);

    [LoggerMessage(EventIds.VotesNotRead, LogLevel.Error, "The gateways' votes could not be read")]
    private static partial void Failed(ILogger logger, Exception exception);
}

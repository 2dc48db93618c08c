using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Waits until the step's members have reached their stage, then checks its gates.</summary>
internal sealed class StageStep(StepContext context)
{
    private static readonly TimeSpan SupplyInterval = TimeSpan.FromSeconds(3);

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation) =>
        await WaitAsync(context.Targets, _ => context.Step.Stage, cancellation).ConfigureAwait(false)
        ?? (
            context.Step.Gate is null
                ? context.Advance()
                : await new GateStep(context).RunAsync(cancellation).ConfigureAwait(false)
        );

    /// <summary>Waits until members have reached their stages. Returns the next revision if some do not in time.</summary>
    public async Task<RolloutRecord?> WaitAsync(
        IEnumerable<MemberLink> members,
        Func<MemberLink, MemberStage> stageOf,
        CancellationToken cancellation
    )
    {
        int timeout = context.Plan.Times.StartTimeout;
        long started = context.Clock.GetTimestamp();
        Task supplying = Task.CompletedTask;
        while (
            !await context.Session.Changed.UntilAsync(() => !Behind().Any(), SupplyInterval, cancellation).ConfigureAwait(false)
        )
        {
            if (Behind().ToArray() is not [var first, ..] behind)
                break;
            if (context.Clock.GetElapsedTime(started).TotalSeconds >= timeout)
                return context.Record.Charge(
                    behind.Select(link => (link.Name, $"It was not ready in {timeout} s. {link.Status?.Waiting}"))
                );
            context.Reporter.Waiting($"Waiting for {NodeNames.Of(behind.Select(link => link.Name))}. {first.Status?.Waiting}");
            if (context.Actions.HasRelease && supplying.IsCompleted)
                supplying = SupplyAsync(behind, cancellation);
        }
        return null;

        IEnumerable<MemberLink> Behind() =>
            members.Where(link => context.IsHealthy(link) && !(link.IsInSync && link.Status?.Reached >= stageOf(link)));
    }

    // For members that reach no peer with the release. If this fails too, they run into the timeout.
    private async Task SupplyAsync(MemberLink[] behind, CancellationToken cancellation)
    {
        foreach (MemberLink link in behind.Where(link => link is { Error: null, Status.Reached: MemberStage.Waiting }))
        {
            if (
                await context.Session.TryAsync(() => UploadIfMissingAsync(link.Name), cancellation).ConfigureAwait(false) is
                { } failure
            )
                context.Reporter.Waiting(failure);
        }

        async Task UploadIfMissingAsync(string member)
        {
            if (await context.Actions.LacksReleaseAsync(member, cancellation).ConfigureAwait(false))
                await context.Actions.UploadAsync(member, cancellation).ConfigureAwait(false);
        }
    }
}

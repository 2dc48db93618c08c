using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Stops the old versions permanently.</summary>
internal sealed class RetireStep(StepContext context)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(15);

    // A member that has not confirmed the completion may hold a rollback, which would outrank it.
    private IEnumerable<string> Behind =>
        context
            .Session.Links.Where(link => link is not { IsInSync: true, Status.Reached: MemberStage.Promoted })
            .Select(link => link.Name);

    private string? Waiting => context.Session.Links.Select(link => link.Status?.Waiting).FirstOrDefault(why => why is not null);

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        if (!await context.Session.Changed.UntilAsync(() => !Behind.Any(), CatchUpTimeout, cancellation).ConfigureAwait(false))
            throw NotRetired($"It may still be needed on {NodeNames.Of(Behind)}. {Waiting}".TrimEnd());
        foreach (Version old in context.Plan.Retired)
        {
            if (
                await context
                    .Session.TryAsync(() => context.Actions.RetireAsync(old, cancellation), cancellation)
                    .ConfigureAwait(false) is
                { } failure
            )
                throw NotRetired(failure);
        }
        return context.Advance();
    }

    private NodeException NotRetired(string reason) =>
        context.Session.Fleet.Interrupted(
            $"{context.Record.Application} {context.Record.Version} is rolled out, but the old version is not retired. "
                + $"{reason} Resume-AppRollout tries again."
        );
}

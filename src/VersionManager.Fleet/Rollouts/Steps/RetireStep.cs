using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Retires the old versions, or stops and prunes them, once no member can need them.</summary>
internal sealed class RetireStep(StepContext context)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(15);

    // A member that has not confirmed the completion may hold a rollback, which would outrank it.
    private IEnumerable<MemberLink> Behind =>
        context.Session.Links.Where(link => link is not { IsInSync: true, Status.Reached: MemberStage.Promoted });

    // -Keep accepts the outages that the rollout did. The record stays at this step for a later run.
    private bool MayPostpone =>
        context.Plan.Pruning is not null
        && Behind.All(link => link.IsUnreachable)
        && Behind.Count() <= context.Plan.FailureBudget;

    private bool Prunes => context.Step.Kind == StepKind.Prune;

    private string? Waiting => context.Session.Links.Select(link => link.Status?.Waiting).FirstOrDefault(why => why is not null);

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        if (!await context.Session.Changed.UntilAsync(() => !Behind.Any(), CatchUpTimeout, cancellation).ConfigureAwait(false))
        {
            string names = NodeNames.Of(Behind.Select(link => link.Name));
            if (!MayPostpone)
                throw NotRetired($"It may still be needed on {names}. {Waiting}".TrimEnd());
            context.Reporter.Warn(OldVersions.WaitsFor(names));
            return context.Record;
        }
        if (Prunes)
            await RequireAsync(() => context.Actions.PruneAsync(cancellation), cancellation).ConfigureAwait(false);
        else
            foreach (Version old in context.Plan.Retired)
                await RequireAsync(() => context.Actions.RetireAsync(old, cancellation), cancellation).ConfigureAwait(false);
        return context.Advance();
    }

    private async Task RequireAsync(Func<Task> action, CancellationToken cancellation)
    {
        if (await context.Session.TryAsync(action, cancellation).ConfigureAwait(false) is { } failure)
            throw NotRetired(failure);
    }

    private NodeException NotRetired(string reason) =>
        context.Session.Fleet.Interrupted(
            $"{context.Record.Application} {context.Record.Version} is rolled out, but the old version is not "
                + $"{(Prunes ? "stopped or pruned" : "retired")}. {reason} Resume-AppRollout tries again."
        );
}

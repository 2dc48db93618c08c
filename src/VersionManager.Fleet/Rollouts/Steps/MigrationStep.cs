using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Has one member run the release's migrate hook, unless that has succeeded before or may have.</summary>
/// <remarks>The assignment is stored on that member first, and then on a quorum, before the hook starts. So every later rollout
/// learns of it, and a member that lacks its own assignment has lost its state.</remarks>
internal sealed class MigrationStep(StepContext context)
{
    private const int ReasonLength = 300;

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(10);

    private readonly RolloutRecord _record = context.Record;
    private readonly MigrationPlan _plan = context.Plan.Migration!;
    private readonly MemberLink _runner = context.Targets[0];

    private IEnumerable<MemberLink> Reachable => context.Session.Links.Where(link => !link.IsUnreachable);

    /// <summary>What to add to the reason for a rollback during this step; empty during any other.</summary>
    public static string RollbackAdvice(RolloutRecord record) =>
        RolloutPlan.Require(record).Steps[record.Step] is { Kind: StepKind.Migrate, Nodes: [var node] }
            ? $" The migration may have run on {node}. Run the command again: it pauses if the outcome is unknown."
            : "";

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        // The approval must not cover a later unknown outcome in this step.
        if (context.Plan.Approved == _record.Step)
            return _record.Enter(context.Plan with { Approved = null, Migration = _plan.Confirm() }, _record.Step);
        while (true)
        {
            Dictionary<MemberLink, IReadOnlyList<SchemaMigration>> copies = context.Session.Links.ToDictionary(
                link => link,
                CopiesOf
            );
            if (await ActAsync(copies, cancellation).ConfigureAwait(false) is { } next)
                return next;
            await context
                .Session.Changed.UntilAsync(
                    () => copies.Any(seen => !seen.Value.SequenceEqual(CopiesOf(seen.Key))),
                    RepeatInterval,
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    private static IReadOnlyList<SchemaMigration> CopiesOf(MemberLink link) => link.Status?.Migrations ?? [];

    private static SchemaMigration? CopyOf(MemberLink link, SchemaMigration migration) =>
        CopiesOf(link).FirstOrDefault(copy => copy.Rollout == migration.Rollout);

    /// <summary>Returns the next revision, or null to wait for the members.</summary>
    private async Task<RolloutRecord?> ActAsync(
        Dictionary<MemberLink, IReadOnlyList<SchemaMigration>> copies,
        CancellationToken cancellation
    )
    {
        // A rollback does not stop a hook, so this may be the one of an earlier rollout.
        if (
            Reachable.SelectMany(link => copies[link]).FirstOrDefault(copy => copy.State == SchemaMigrationState.Running) is
            { } running
        )
        {
            context.Reporter.Waiting($"The migration of {running.Version} is running on {running.Node}.");
            return null;
        }

        SchemaMigration[] known = _plan.Merge(copies.Values.SelectMany(list => list));
        SchemaMigration? own = Array.Find(known, migration => migration.Rollout == _record.Id);
        bool canStart =
            own is { State: SchemaMigrationState.Assigned } && !_runner.IsUnreachable && copies[_runner].Contains(own);
        if (Array.FindAll(known, migration => !migration.HasResult && !(canStart && migration == own)) is [_, ..] unknown)
            return Pause(unknown);

        await ShareResultsAsync(known, cancellation).ConfigureAwait(false);
        if (Array.Find(known, IsSuccess) is { } success)
        {
            if (success.Rollout != _record.Id)
                context.Reporter.Warn(
                    $"The migration is recorded as done on {success.Node}, and is not repeated. "
                        + "If the database was replaced since, run it with Invoke-VmGuest."
                );
            await context.Actions.ReportToOutsidersAsync(success, cancellation).ConfigureAwait(false);
            return context.Advance();
        }
        if (own is { State: SchemaMigrationState.Failed })
        {
            context.Reporter.Printed(own);
            return _record.Abort($"The migration failed on {own.Node}. {own.Reason}");
        }

        string? failure = await (own is null ? AssignAsync(cancellation) : StartAsync(own, cancellation)).ConfigureAwait(false);
        return failure is null ? null : _record.Abort($"The request to migrate failed. {failure}{RollbackAdvice(_record)}");
    }

    private bool IsSuccess(SchemaMigration migration) => MigrationPlan.IsSuccessOf(migration, _plan.Digest);

    private RolloutRecord Pause(SchemaMigration[] unknown)
    {
        Array.ForEach(unknown, context.Reporter.Printed);
        IEnumerable<string> causes = unknown.Select(migration =>
            $"The outcome of the migration of {migration.Version} on {migration.Node} is unknown, so it is not repeated. "
            + PlanText.Sentence(migration.Reason ?? "That node has not reported it", ReasonLength)
        );
        MigrationPlan plan = _plan with
        {
            Unconfirmed = [.. unknown.Select(migration => migration with { Reason = null, Output = null })],
        };
        string advice = unknown.Any(migration => migration.Release == _plan.Digest)
            ? $"finish what is missing with Invoke-VmGuest {_record.Application} {_record.Version} -Node {_runner.Name}. "
                + "Running the whole hook again could apply a change twice. An approval records the migration as done."
            : "repair it if needed. This release has another migration, which runs after an approval.";
        RolloutRecord paused = _record.Pause(
            $"{string.Join(" ", causes)} When its statements have ended in the database, check the data, and {advice}"
        );
        return paused with { Plan = (context.Plan with { Migration = plan }).ToJson() };
    }

    private Task<string?> AssignAsync(CancellationToken cancellation)
    {
        string address = _record.Members.First(member => member.Name == _runner.Name).Address;
        var migration = new SchemaMigration(
            _record.Id,
            _record.Version,
            _plan.Digest,
            _runner.Name,
            address,
            SchemaMigrationState.Assigned
        );
        return StoreAsync(_runner, migration, cancellation);
    }

    private async Task<string?> StartAsync(SchemaMigration migration, CancellationToken cancellation)
    {
        string?[] failures = await Task.WhenAll(
                context.Session.Links.Select(link =>
                    link == _runner ? Task.FromResult<string?>(null) : StoreAsync(link, migration, cancellation)
                )
            )
            .ConfigureAwait(false);
        if (!context.Session.Fleet.IsQuorum(failures.Select(failure => failure is null)))
            return failures.OfType<string>().First();
        return await context
            .Session.TryAsync(() => context.Actions.StartMigrationAsync(migration, cancellation), cancellation)
            .ConfigureAwait(false);
    }

    // A member that misses a result keeps the assignment, which can only cause a pause.
    private async Task ShareResultsAsync(SchemaMigration[] known, CancellationToken cancellation) =>
        await Task.WhenAll(
                from migration in known
                from link in Reachable
                where migration.HasResult && (IsSuccess(migration) || CopyOf(link, migration) is not null)
                select StoreAsync(link, migration, cancellation)
            )
            .ConfigureAwait(false);

    /// <summary>Returns why the member does not have the migration in this or a later state, or null.</summary>
    private async Task<string?> StoreAsync(MemberLink link, SchemaMigration migration, CancellationToken cancellation)
    {
        if (CopyOf(link, migration)?.State >= migration.State)
            return null;
        if (link.IsUnreachable)
            return $"{link.Name} is unreachable.";
        return await context
            .Session.TryAsync(() => context.Actions.RecordMigrationAsync(link.Name, migration, cancellation), cancellation)
            .ConfigureAwait(false);
    }
}

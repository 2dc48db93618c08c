using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Where a rollout record comes from.</summary>
internal enum RecordSource
{
    Operator,
    Peer,
    Coordinator,
}

/// <summary>The one way in for rollout records: checks them, and keeps and applies the one that supersedes the others.</summary>
internal sealed class RolloutIntake(
    OwnAddress self,
    RolloutTable table,
    RolloutAdmission admission,
    VersionTable versions,
    IRolloutCoordinator coordinator,
    RolloutTombstones tombstones,
    StopRunner stops,
    TimeProvider clock,
    ILogger<RolloutIntake> log
)
{
    private static readonly TimeSpan AbandonedDrain = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    /// <summary>Takes in a record. One that is outdated changes nothing.</summary>
    /// <exception cref="RefusalException">The record is invalid, or the coordinator is unreachable.</exception>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public async Task AcceptAsync(
        string application,
        RolloutEnvelope envelope,
        RecordSource source,
        CancellationToken cancellation
    )
    {
        if (source != RecordSource.Operator && table.FindStored(application)?.Envelope == envelope)
            return;

        StoredRollout rollout = Open(application, envelope);
        if (source == RecordSource.Peer && !ConcernsThisNode(rollout.Record))
            return;
        if (!await admission.AdmitsAsync(rollout, source, cancellation))
            return;

        // A rollback outranks every other revision, so it need not wait for the coordinator.
        if (source != RecordSource.Operator || rollout.Record.IsAborted)
            Apply(rollout);
        if (source != RecordSource.Operator)
            return;

        RolloutEnvelope winner = await coordinator.MergeAsync(application, envelope, cancellation);
        if (winner == envelope)
            Apply(rollout);
        else
            await AcceptAsync(application, winner, RecordSource.Coordinator, cancellation);
    }

    /// <summary>Checks an operator's record without taking it in.</summary>
    /// <exception cref="RefusalException">The record or its signature is invalid.</exception>
    public Task VerifyAsync(string application, RolloutEnvelope envelope, CancellationToken cancellation) =>
        admission.AdmitsAsync(Open(application, envelope), RecordSource.Operator, cancellation);

    /// <summary>Takes in the coordinator's copy of a record, if there is one.</summary>
    public async Task RefreshAsync(string application, CancellationToken cancellation)
    {
        if (await coordinator.FindRecordAsync(application, cancellation) is { } shared)
            await AcceptAsync(application, shared, RecordSource.Coordinator, cancellation);
    }

    /// <summary>Derives the holds again after <c>versions.json</c> was damaged.</summary>
    public void RestoreHolds()
    {
        foreach (RolloutRecord record in table.All.Where(record => record.IsOpen))
            versions.Apply(record.Application, new TrafficEvent.RolloutChanged(HoldOf(record)));
    }

    private static StoredRollout Open(string application, RolloutEnvelope envelope)
    {
        try
        {
            var rollout = new StoredRollout(envelope);
            return rollout.Record.Application == application
                ? rollout
                : throw new FormatException($"The rollout record is for '{rollout.Record.Application}', not '{application}'.");
        }
        catch (FormatException error)
        {
            throw new RefusalException(ProblemCode.InvalidRequest, error.Message, inner: error);
        }
    }

    // Only an operator brings a new application to a node.
    private bool ConcernsThisNode(RolloutRecord record) =>
        versions.View.TrafficOf(record.Application).Rollout is { IsOpen: true }
        || table.Find(record.Application)?.Id == record.Id
        || (StageIn(record) is not null && versions.View.TakesPart(record.Application));

    // The hold is saved first. If the daemon dies before the record is, the other members send that again.
    private void Apply(StoredRollout rollout)
    {
        RolloutRecord record = rollout.Record;
        lock (_lock)
        {
            StoredRollout? previous = table.FindStored(record.Application);
            if (!rollout.Envelope.Supersedes(previous?.Envelope))
                return;

            StopAbandoned(record);
            if (!record.IsAborted)
                tombstones.Apply(record);
            versions.Apply(record.Application, new TrafficEvent.RolloutChanged(HoldOf(record)));
            table.Set(rollout);
            RolloutLog.Changed(log, record.Application, record.Version, record.State, StageIn(record), record.Revision);
            if (record.State == RolloutState.RolledBack)
                tombstones.Apply(record);
        }
    }

    // This node missed the end of the previous rollout, or its version failed here. Without the hold it could get clients.
    private void StopAbandoned(RolloutRecord next)
    {
        TrafficRecord traffic = versions.View.TrafficOf(next.Application);
        if (traffic.Rollout is not { } hold || hold.Version == next.Version || hold.Stage == MemberStage.Waiting)
            return;

        var key = new ReleaseKey(next.Application, hold.Version);
        if (traffic.Active == key.Version || traffic.Protects(key.Version) || versions.View.StateOf(key).IsMarked)
            return;

        DateTimeOffset now = clock.GetUtcNow();
        versions.Apply(
            key,
            new VersionEvent.StopAsked(Mark: null, RemoveState: false, now + AbandonedDrain, "another rollout has started.", now)
            {
                FinishRequests = true,
            }
        );
        stops.Begin([key]);
    }

    private RolloutHold? HoldOf(RolloutRecord record)
    {
        bool isOutdated = versions.View.StateOf(new ReleaseKey(record.Application, record.Version)).Turn > record.Publication;
        bool isCompleted = record.State == RolloutState.Completed;
        if ((!record.IsOpen && isOutdated) || (isCompleted && StageIn(record) is null))
            return null;

        MemberStage stage = isCompleted ? MemberStage.Promoted : StageIn(record) ?? MemberStage.Waiting;
        return new RolloutHold(
            record.Id,
            record.Version,
            stage,
            record.State,
            [.. record.Members.Select(member => member.Address)],
            record.Canary
        )
        {
            IsSuspected = record.IsSuspected,
        };
    }

    private MemberStage? StageIn(RolloutRecord record) =>
        record.Members.FirstOrDefault(member => member.Address == self.Value)?.Stage;
}

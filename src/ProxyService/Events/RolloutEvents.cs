using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Events;

/// <summary>Records each revision of a rollout, whether it came from an operator, a peer or the coordinator.</summary>
internal sealed class RolloutEvents(EventRecorder events, RolloutTable rollouts, RequestAudit audit, OwnAddress address)
    : IHostedService
{
    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        rollouts.Changed += Record;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Record(RolloutRecord record)
    {
        StoredRollout stored = rollouts.FindStored(record.Application)!;
        AuditedRequest? request = audit.FindInFlight(stored.Envelope);
        (string prefix, EventSeverity severity) = record.State switch
        {
            RolloutState.Paused => ("Paused: ", EventSeverity.Warning),
            RolloutState.Suspended => ("", EventSeverity.Warning),
            RolloutState.RollingBack => ("Rolling back: ", EventSeverity.Error),
            RolloutState.RolledBack => ("Rolled back: ", EventSeverity.Warning),
            _ => ("", EventSeverity.Information),
        };
        events.Record(
            new(EventKind.Rollout, record.Application, record.Version, prefix + (record.Message ?? $"{record.State}."), severity)
            {
                Id = stored.Digest[..16],
                // The node has already acted on the record, and the cause should sort before its effects.
                Time = request?.Started ?? default,
                Operator = record.Operator ?? request?.Operator,
                User = request?.User,
                Rollout = record.Id,
                Step = record.Step,
                State = record.State,
                Stage = record.Members.FirstOrDefault(member => member.Address == address.Value)?.Stage,
            }
        );
    }
}

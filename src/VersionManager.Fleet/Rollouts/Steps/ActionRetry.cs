using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Repeats an action while daemons, guests or connections restart.</summary>
internal static class ActionRetry
{
    // Each one may have paused clients.
    private const int AbortedCutovers = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns why the action failed in the end, or null.</summary>
    public static async Task<string?> TryAsync(this RolloutSession session, Func<Task> action, CancellationToken cancellation)
    {
        TimeProvider clock = session.Fleet.Clock;
        long? firstFailure = null;
        int aborted = 0;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                await action().ConfigureAwait(false);
                return null;
            }
            catch (Exception error) when (error is NodeException or ProblemException or ReleaseException or IOException)
            {
                firstFailure ??= clock.GetTimestamp();
                bool retries = error is NodeException { Kind: NodeErrorKind.CutoverAborted }
                    ? ++aborted < AbortedCutovers
                    : IsTransient(error) && clock.GetElapsedTime(firstFailure.Value) < Timeout;
                // An outage of etcd says nothing about the release, so it must not cause a rollback.
                if (!retries && error is ProblemException { Code: ProblemCode.CoordinatorUnavailable })
                    throw session.Fleet.Interrupted(
                        $"The rollout holds its position until you run the command again. {error.Message}"
                    );
                if (!retries)
                    return error.Message;
            }
            await session.Changed.SleepAsync(Interval, cancellation).ConfigureAwait(false);
        }
    }

    // DataLossNotAccepted: a crashed version's writes can be copied again once it has restarted.
    private static bool IsTransient(Exception error) =>
        error switch
        {
            NodeException node => node.IsTransient || node.Kind == NodeErrorKind.SuccessorUnhealthy,
            ProblemException problem => problem.Code
                is ProblemCode.CutoverInProgress
                    or ProblemCode.CutoverBlocked
                    or ProblemCode.CoordinatorUnavailable
                    or ProblemCode.DataLossNotAccepted,
            _ => false,
        };
}

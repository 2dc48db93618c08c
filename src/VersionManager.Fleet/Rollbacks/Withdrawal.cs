using VersionManager.Contracts.Control;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Rollbacks;

/// <summary>Withdraws the version of a <see cref="RollbackPlan"/>, once no cutover to it runs and it holds no data.</summary>
internal sealed class Withdrawal(string application, RollBackRequest request, RecordSigner signer)
{
    /// <inheritdoc cref="AppRollback.WritesLeftBehind"/>
    public string? WritesLeftBehind { get; init; }

    /// <summary>Cancels the cutovers to the version, and returns the nodes where that failed.</summary>
    public static Task<IReadOnlyList<NodeReference>> CancelCutoversAsync(RollbackPlan plan, FleetWork work) =>
        work.TellAsync(plan.Switching, (node, timeout) => node.Client.CancelUpgradeAsync(plan.Application, plan.From, timeout));

    /// <summary>Withdraws it on one node, and writes the result with the pause and evidence of the cutover back.</summary>
    public async Task RunAsync(VmNode node, AppCutover? cutover, IWorkOutput output, CancellationToken cancellation)
    {
        RollBackRequest signed = await signer.SignAsync(node, application, request, cancellation).ConfigureAwait(false);
        RollBackResult result = await node.Client.RollBackAsync(application, signed, cancellation).ConfigureAwait(false);
        output.Write(
            new AppRollback(node.Name, result.Application, result.From, result.To, request.Obsolete)
            {
                Pause = cutover?.Pause,
                Verification = cutover?.Verification ?? [],
                VerificationSummary = cutover?.VerificationSummary,
                WritesLeftBehind = WritesLeftBehind,
            }
        );
        if (result.PendingSettings is { } names)
            output.WriteWarning(
                $"{node.Name}: {result.Application} {result.To} has not run with the current {string.Join(", ", names)}, and "
                    + "gets that at its next start. Change it with Set-AppSetting if it caused the rollback."
            );
        if (result.MissedSince is { } missed)
            output.WriteWarning(
                $"{node.Name}: {result.Application} {result.To} was away, and lacks writes of clients since "
                    + $"{missed.LocalDateTime:T}. The state of {result.From} is still on the node."
            );
    }
}

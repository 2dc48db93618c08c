using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Removes a shadow, and what its hooks set up in the source. It is retried until it succeeds.</summary>
/// <param name="application">The shadow's application.</param>
/// <param name="preparation">Completes when the cancelled preparation has ended.</param>
/// <param name="parts">What the removal works with.</param>
internal sealed class ShadowRemoval(string application, Func<Task> preparation, ShadowParts parts) : UnsavedOperation
{
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private ShadowRecord Shadow => parts.Table.Find(application)!;

    public override string ToString() => $"The removal of the shadow of {application}";

    public override Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<OperationStep>>(
            parts.Table.Find(application) is { Info.State: ShadowState.Removing }
                ? [Step("Cleanup", CleanUpAsync), Step("Delete", DeleteAsync)]
                : []
        );

    public override Retry? Next(RefusalException? failure)
    {
        if (failure is null)
            return null;
        ShadowLog.RemovalFailed(parts.Log, application, failure.Message);
        parts.Table.Update(
            application,
            record => record?.With(info => info with { CleanupFailure = PrintableText.Of(failure.Message) })
        );
        return new Retry(Backoff.After(Status.Attempt));
    }

    private async Task CleanUpAsync(CancellationToken cancellation)
    {
        await preparation().WaitAsync(cancellation);
        // The state goes first: it may have filled the disk, and a half-copied target must not keep replicating.
        await DiscardGuestAsync(cancellation);
        if (!Shadow.NeedsCleanup)
            return;
        string? abandoned = null;
        try
        {
            VersionView view = parts.Admission.Versions.View;
            if (view.Running.Contains(Shadow.Source))
                await RunCleanupHookAsync(cancellation);
            else if (view.StateOf(Shadow.Source) is not (VersionState.Obsolete or VersionState.Withdrawn))
                throw new RefusalException(ProblemCode.GuestNotFound, $"The cleanup waits until {Shadow.Source} runs.");
        }
        catch (RefusalException failure) when (Shadow.MayAbandonCleanup)
        {
            abandoned = PrintableText.Of(failure.Message);
        }
        parts.Table.Update(
            application,
            record => record!.With(info => info with { CleanupFailure = abandoned }) with { NeedsCleanup = false }
        );
    }

    private async Task RunCleanupHookAsync(CancellationToken cancellation)
    {
        try
        {
            await parts.Guests.BootAsync(Shadow, cancellation);
            await parts.Hooks.RunAsync(Shadow, "cleanup", "cleanup", cancellation);
        }
        catch (RefusalException) when (parts.Store.Find(Shadow.Source)?.Manifest.Hooks.Cleanup is not null)
        {
            await parts.Hooks.CleanUpInSourceAsync(Shadow, cancellation);
        }
        finally
        {
            await DiscardGuestAsync(cancellation);
        }
    }

    private async Task DiscardGuestAsync(CancellationToken cancellation)
    {
        await parts.Guests.StopAsync(Shadow, cancellation);
        parts.Disk.DeleteState(Shadow);
    }

    private async Task DeleteAsync(CancellationToken cancellation)
    {
        await parts.Routes.FlushAsync(cancellation);
        ShadowRecord? left = parts.Table.Update(
            application,
            record => record!.KeepsFailure ? record.With(info => info with { State = ShadowState.Failed }) : record
        );
        if (left is not { Info.State: ShadowState.Removing } shadow)
            return;
        parts.Disk.DeleteAll(shadow);
        if (shadow.OwnsRelease && !parts.Admission.IsDeployed(shadow.Key) && parts.Store.Find(shadow.Key) is { HasServed: false })
            parts.Store.Remove(shadow.Key);
        parts.Table.Update(application, _ => null);
    }
}

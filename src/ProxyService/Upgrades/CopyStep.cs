using System.Globalization;
using System.Net;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Step 1: files that equal those of a release on this node are linked, and not fetched.</summary>
internal sealed class CopyStep(
    ReleaseStore store,
    ReleaseAdmission admission,
    ReleaseSync sync,
    SourceRotation rotation,
    MarkExchange marks,
    UpgradeOptions options,
    TimeProvider clock
)
{
    public async Task<string?> RunAsync(UpgradeContext context, CancellationToken cancellation)
    {
        bool local = store.Find(context.Key) is not null;
        if (local && IPAddress.TryParse(context.Source, out IPAddress? announcer))
            await LearnMarksAsync(context, announcer, cancellation);
        admission.CheckObsolete(context.Key);
        RefusalException? fault = null;
        if (store.Find(context.Key) is { } present)
        {
            fault = await admission.FindFaultAsync(present, cancellation);
            if (fault is null)
            {
                context.Release = present;
                context.BytesCopied = present.Bytes;
                return "the release is here already";
            }
            // Another node may have the files, or the signature, that this one lacks; otherwise only an operator can help, who
            // publishes the release again.
            if (context.Sources.Addresses.IsEmpty)
                throw fault;
        }
        else if (context.Sources.Addresses.IsEmpty)
        {
            _ = store.Require(context.Key);
        }
        SyncPlan plan;
        try
        {
            plan = await rotation.RunAsync(
                context.Key,
                context.Sources,
                (source, token) => CopyAsync(context, source, token),
                cancellation
            );
        }
        catch (RefusalException) when (context.IsRestart && fault is not null && UpgradeFailures.LacksTrust(fault.Code))
        {
            // The sources' failures would hide the cause, and end the attempts.
            throw fault;
        }
        context.Plan = plan;
        context.BytesCopied = plan.BytesCopied;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{plan.Manifest.Files.Count - plan.Missing.Count} of {plan.Manifest.Files.Count} files are here already"
        );
    }

    private async Task<SyncPlan> CopyAsync(UpgradeContext context, IPAddress source, CancellationToken cancellation)
    {
        context.Source = source.ToString();
        // A busy source has just been asked.
        if (!context.Sources.Busy.Contains(context.Source))
            await LearnMarksAsync(context, source, cancellation);
        admission.CheckObsolete(context.Key);
        return await sync.CopyAsync(context.Key, source, context.Terms, cancellation);
    }

    // The source may know marks, of this version or of others, that this node missed while it was off.
    private async Task LearnMarksAsync(UpgradeContext context, IPAddress source, CancellationToken cancellation)
    {
        await ((Task)marks.ExchangeAsync(source, context.Key.Application))
            .WaitAsync(options.MarkTimeout, clock, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }
}

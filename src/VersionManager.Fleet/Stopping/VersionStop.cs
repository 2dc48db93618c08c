using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Signing;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Fleet.Stopping;

/// <summary>Stops a version on a node, and waits for its final migration and its exit.</summary>
internal sealed class VersionStop(
    string application,
    Version version,
    StopVersionRequest request,
    RecordSigner signer,
    IWorkOutput output
)
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(60);

    // Counting flows is expensive for a node, and the result is only shown as progress.
    private static readonly TimeSpan UsageInterval = TimeSpan.FromSeconds(3);

    /// <summary>Whether to return as soon as the node has accepted the request.</summary>
    public bool NoWait { get; init; }

    public async Task<AppVersion> RunAsync(VmNode node, CancellationToken cancellation)
    {
        await StopAsync(node, cancellation).ConfigureAwait(false);
        AppVersion stopped = await WaitAsync(node, cancellation).ConfigureAwait(false);
        if (UsageText.Cut(stopped) is { Length: > 0 } cut)
            output.WriteWarning(
                $"{node.Name}: stopping {application} {version} cut off {cut} at the drain limit. -DrainSec sets a longer one."
            );
        return stopped;
    }

    private async Task StopAsync(VmNode node, CancellationToken cancellation)
    {
        StopVersionRequest signed = await signer
            .SignAsync(node, new(application, version), request, cancellation)
            .ConfigureAwait(false);
        try
        {
            await node.Client.StopVersionAsync(application, version, signed, cancellation).ConfigureAwait(false);
        }
        catch (ProblemException error) when (error.Code == ProblemCode.VersionObsolete)
        {
            // The version is stopped already, perhaps because another node's mark was quicker.
            output.WriteVerbose(error.Message);
        }
    }

    private Task<AppVersion> WaitAsync(VmNode node, CancellationToken cancellation)
    {
        TimeSpan limit =
            TimeSpan.FromSeconds(new DrainLimit(request.DrainSeconds, request.FinishRequests).RequestSeconds) + ExitTimeout;
        TimeSpan? stopTimeout = null;

        // A version with a tombstone stays Stopping while its node retries the migration.
        bool IsFailure(string reason) => reason.StartsWith($"{application} {version} was not stopped", StringComparison.Ordinal);
        // The migration has no time limit here.
        Stopwatch ending = Stopwatch.StartNew();
        var sinceUsage = Stopwatch.StartNew();
        var retry = new RestartRetry(node) { Report = text => output.Progress(node.Name, text) };
        return NodeWait.UntilAsync(() => retry.AskAsync(LookAsync, cancellation), cancellation);

        async Task<AppVersion?> LookAsync()
        {
            if (retry.Outage is not null)
                ending.Restart();
            AppVersionInfo? found = await node.Client.FindVersionAsync(application, version, cancellation).ConfigureAwait(false);
            if (found is not null && (NoWait || found.State is not (AppVersionState.Running or AppVersionState.Stopping)))
                return new AppVersion(node.Name, found);
            if (found is { Reason: { } reason } && (found.State == AppVersionState.Running || IsFailure(reason)))
                throw NodeErrorKind.MigrationFailed.At(node.Name, reason);
            if (found?.MigratingTo is { } successor)
            {
                ending.Restart();
                StateMigration? migration = await MigrationText
                    .FindAsync(node, application, successor, cancellation)
                    .ConfigureAwait(false);
                output.Progress(
                    node.Name,
                    $"Migrating its state to {successor}{(migration is null ? "" : $": {MigrationText.Status(migration)}")}",
                    migration?.Progress
                );
            }
            else if (ending.Elapsed > limit && stopTimeout is null)
            {
                stopTimeout = await StopTimeoutAsync(node, cancellation).ConfigureAwait(false);
                limit += stopTimeout.Value;
            }
            else if (ending.Elapsed > limit)
            {
                throw NodeErrorKind.TimedOut.At(
                    node.Name,
                    $"{application} {version} did not stop in {limit.TotalSeconds:0} s. "
                        + "It is still stopping: see it with Get-AppVersion; the daemon's log says what it waits for."
                );
            }
            else if (sinceUsage.Elapsed >= UsageInterval)
            {
                output.Progress(
                    node.Name,
                    await UsageText.LeftAsync(node, application, version, cancellation).ConfigureAwait(false)
                );
                sinceUsage.Restart();
            }
            return null;
        }
    }

    private async Task<TimeSpan> StopTimeoutAsync(VmNode node, CancellationToken cancellation)
    {
        try
        {
            byte[] manifest = await node.Client.GetManifestAsync(application, version, cancellation).ConfigureAwait(false);
            return TimeSpan.FromSeconds(ReleaseManifestReader.Read(manifest).StopTimeoutSeconds ?? 0);
        }
        catch (ProblemException)
        {
            // The node removes the release once the application has exited.
            return TimeSpan.Zero;
        }
    }
}

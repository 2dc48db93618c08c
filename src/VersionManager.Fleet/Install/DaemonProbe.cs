using System.Diagnostics;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Install;

/// <summary>Tests whether a node's daemon responds.</summary>
internal sealed class DaemonProbe(VmNode node, DaemonService service)
{
    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(60);
    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500));

    /// <summary>Waits until a daemon that was just started responds.</summary>
    /// <exception cref="NodeException">It does not; the message has the end of its log.</exception>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        Stopwatch waited = Stopwatch.StartNew();
        for (TimeSpan pause = Pauses.First; !await ServesAsync(cancellation).ConfigureAwait(false); pause = Pauses.Next(pause))
        {
            if (
                waited.Elapsed > StartDeadline
                || (pause >= Pauses.Longest && await service.KeepsEndingAsync(cancellation).ConfigureAwait(false))
            )
            {
                string log = await service.LogTailAsync(cancellation).ConfigureAwait(false);
                throw NodeErrorKind.InstallFailed.At(
                    node.Name,
                    $"the daemon was started but does not respond after {waited.Elapsed.TotalSeconds:0} s. "
                        + $"Its log ends with: {(log.Length > 0 ? log : "(nothing)")}"
                );
            }
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the daemon responds, healthy or not.</summary>
    public async Task<bool> ServesAsync(CancellationToken cancellation)
    {
        try
        {
            await node.InstallClient.CheckAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (NodeException error)
            when (error.Kind is NodeErrorKind.DaemonNotInstalled or NodeErrorKind.DaemonNotRunning or NodeErrorKind.TimedOut
                || (error.Kind == NodeErrorKind.ConnectionLost && node.IsConnected)
            )
        {
            return false;
        }
    }
}

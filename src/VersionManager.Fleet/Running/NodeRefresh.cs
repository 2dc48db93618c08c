using VersionManager.Contracts;

namespace VersionManager.Fleet;

/// <summary>Updates the description of a connected node.</summary>
internal static class NodeRefresh
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Asks the node's daemon; a node without a daemon, or with one that is silent, is still a node.</summary>
    public static async Task TryAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        try
        {
            if (
                await Deadline
                    .TryWaitAsync(node.RefreshAsync, RefreshTimeout, TimeProvider.System, cancellation)
                    .ConfigureAwait(false)
            )
                return;
            output.WriteWarning(
                $"{node.Name}: it did not respond within {RefreshTimeout.TotalSeconds:0} s. The status shown may be out of date. "
                    + "Test-VmNode says what is wrong with it."
            );
        }
        catch (NodeException error)
            when (error.Kind
                    is NodeErrorKind.DaemonNotInstalled
                        or NodeErrorKind.DaemonNotRunning
                        or NodeErrorKind.PermissionDenied
            )
        {
            node.Forget();
            output.WriteVerbose(error.Message);
        }
    }
}

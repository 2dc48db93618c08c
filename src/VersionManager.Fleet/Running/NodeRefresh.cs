using VersionManager.Contracts;

namespace VersionManager.Fleet;

/// <summary>Updates the description of a connected node.</summary>
internal static class NodeRefresh
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Asks the node's daemon; a node without a daemon, or with one that is silent, is still a node.</summary>
    public static async Task TryAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        if (!await AskAsync(node, output, cancellation).ConfigureAwait(false))
            WarnOfSilence(node, output);
    }

    /// <summary>Likewise for an earlier connection, which is replaced if it no longer works. Returns the node to use.</summary>
    /// <remarks>After an outage, TCP waits up to two minutes before it retransmits, and a rebooted host sends a reset.</remarks>
    public static async Task<VmNode> TryOrReconnectAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        try
        {
            if (await AskAsync(node, output, cancellation).ConfigureAwait(false))
                return node;
            // Other runspaces may use the connection, so it stays if only the daemon is silent.
            if (await RunsCommandsAsync(node, cancellation).ConfigureAwait(false))
            {
                WarnOfSilence(node, output);
                return node;
            }
        }
        catch (NodeException error) when (!node.IsConnected)
        {
            output.WriteVerbose(error.Message);
        }
        return await ReconnectAsync(node, output, cancellation).ConfigureAwait(false);
    }

    private static async Task<VmNode> ReconnectAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        try
        {
            node = await NodeRegistry
                .Shared.ConnectAsync(node.Name, node.Options, anew: true, cancellation)
                .ConfigureAwait(false);
        }
        catch (NodeException error) when (node.IsConnected)
        {
            output.WriteWarning(error.Message);
            return node;
        }
        await TryAsync(node, output, cancellation).ConfigureAwait(false);
        return node;
    }

    private static Task<bool> RunsCommandsAsync(VmNode node, CancellationToken cancellation) =>
        Deadline.TryWaitAsync(
            late => node.Connection.RunAsync("true", null, late).WaitAsync(late),
            CommandTimeout,
            TimeProvider.System,
            cancellation
        );

    private static void WarnOfSilence(VmNode node, IWorkOutput output) =>
        output.WriteWarning(
            $"{node.Name}: it did not respond within {RefreshTimeout.TotalSeconds:0} s. The status shown may be out of date. "
                + "Test-VmNode says what is wrong with it."
        );

    /// <summary>Returns false after a timeout.</summary>
    private static async Task<bool> AskAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        try
        {
            return await Deadline
                .TryWaitAsync(node.RefreshAsync, RefreshTimeout, TimeProvider.System, cancellation)
                .ConfigureAwait(false);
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
            return true;
        }
    }
}

using System.Net.Sockets;

namespace VersionManager.ProxyService.Cli;

/// <summary>Copies bytes between the process's standard streams and a socket; each direction ends by itself.</summary>
internal static class StreamBridge
{
    private const int BlockLength = 64 << 10;

    /// <summary>Copies until the remote side ends. When standard input ends, the socket is shut down for sending.</summary>
    public static async Task RunAsync(Socket socket, CancellationToken cancellation)
    {
        await using var remote = new NetworkStream(socket, ownsSocket: false);
        await using Stream input = Console.OpenStandardInput(),
            output = Console.OpenStandardOutput();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        // Not awaited: a read of standard input cannot be cancelled, and the process ends with the other direction.
        _ = Task.Run(() => SendAsync(input, remote, ended.Token), CancellationToken.None);
        try
        {
            await remote.CopyToAsync(output, BlockLength, cancellation);
        }
        catch (IOException)
        {
            // The reader of the output is gone.
        }
        await ended.CancelAsync();
    }

    private static async Task SendAsync(Stream input, NetworkStream remote, CancellationToken cancellation)
    {
        try
        {
            await input.CopyToAsync(remote, BlockLength, cancellation);
            remote.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The remote is gone: the other direction ends too.
        }
    }
}

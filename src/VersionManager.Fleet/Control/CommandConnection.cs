using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>The streams of an attached command.</summary>
/// <param name="Input">The frames to send. If reading them fails, the command is killed before its input ends.</param>
/// <param name="Output">Consumes standard output. The command is slowed down to its pace.</param>
/// <param name="Error">Consumes standard error.</param>
internal sealed record CommandStreams(
    IAsyncEnumerable<CommandFrame> Input,
    Func<ReadOnlyMemory<byte>, Task> Output,
    Func<ReadOnlyMemory<byte>, Task> Error
)
{
    /// <summary>Whether standard output is passed unchanged instead of being redacted.</summary>
    public bool IsRaw { get; init; }
}

/// <summary>The client's end of the connection to an attached command.</summary>
/// <param name="daemon">The upgraded connection.</param>
/// <param name="lost">Makes the error for a connection that has ended early.</param>
internal sealed class CommandConnection(Stream daemon, Func<Exception, Exception> lost) : IDisposable
{
    private readonly SemaphoreSlim _sending = new(1);
    private readonly SemaphoreSlim _window = new(CommandFrame.Window);

    /// <summary>Sends the command, serves its streams and returns the last frame.</summary>
    public async Task<CommandFrame> RunAsync(byte[] command, CommandStreams streams, CancellationToken cancellation)
    {
        await SendAsync(new(CommandFrameKind.Command, command), cancellation).ConfigureAwait(false);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task feeding = Task.Run(() => FeedAsync(streams.Input, done.Token), CancellationToken.None);
        Task<CommandFrame> receiving = ReceiveAsync(streams, done.Token);
        try
        {
            if (await Task.WhenAny(feeding, receiving).ConfigureAwait(false) == feeding)
                await feeding.ConfigureAwait(false);
            return await receiving.ConfigureAwait(false);
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(feeding, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        daemon.Dispose();
        _sending.Dispose();
        _window.Dispose();
    }

    private async Task FeedAsync(IAsyncEnumerable<CommandFrame> input, CancellationToken cancellation)
    {
        await foreach (CommandFrame frame in input.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (frame.Kind == CommandFrameKind.Input)
                await _window.WaitAsync(cancellation).ConfigureAwait(false);
            await SendAsync(frame, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<CommandFrame> ReceiveAsync(CommandStreams streams, CancellationToken cancellation)
    {
        while (true)
        {
            CommandFrame frame = await ReadAsync(cancellation).ConfigureAwait(false);
            switch (frame.Kind)
            {
                case CommandFrameKind.Exit or CommandFrameKind.Problem:
                    return frame;
                case CommandFrameKind.Ack:
                    _window.Release();
                    break;
                case CommandFrameKind.Output or CommandFrameKind.Error:
                    await (frame.Kind == CommandFrameKind.Output ? streams.Output : streams.Error)(frame.Payload)
                        .ConfigureAwait(false);
                    await SendAsync(new(CommandFrameKind.Ack), cancellation).ConfigureAwait(false);
                    break;
            }
        }
    }

    private async Task<CommandFrame> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            return await CommandFrame.ReadAsync(daemon, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (IsClosed(error))
        {
            cancellation.ThrowIfCancellationRequested();
            throw lost(error);
        }
    }

    private async Task SendAsync(CommandFrame frame, CancellationToken cancellation)
    {
        await _sending.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await daemon.WriteAsync(frame.ToBytes(), cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (IsClosed(error))
        {
            cancellation.ThrowIfCancellationRequested();
            throw lost(error);
        }
        finally
        {
            _sending.Release();
        }
    }

    private static bool IsClosed(Exception error) =>
        error is IOException or HttpRequestException or InvalidOperationException or Renci.SshNet.Common.SshException;
}

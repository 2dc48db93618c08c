using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Settings;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Control;

/// <summary>Relays the frames of an attached command between the operator's client and the guest's agent.</summary>
/// <param name="client">The client's connection.</param>
/// <param name="output">Redacts standard output; null to pass it unchanged.</param>
/// <param name="errors">Redacts standard error.</param>
internal sealed class CommandRelay(Stream client, StreamRedactor? output, StreamRedactor errors) : IDisposable
{
    // Not disposed, because the agent's request may outlast the client's. They hold no handles.
    private readonly SemaphoreSlim _sending = new(1);
    private readonly CancellationTokenSource _detached = new();
    private readonly TaskCompletionSource<Stream> _agent = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the client was sent all of the output.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Passes the client's frames on until it disconnects, and discards them once the agent is detached.</summary>
    public async Task ReceiveAsync(CancellationToken cancellation)
    {
        while (await TryReadAsync(client, cancellation) is { } frame)
        {
            try
            {
                _detached.Token.ThrowIfCancellationRequested();
                Stream agent = await _agent.Task.WaitAsync(_detached.Token);
                await agent.WriteAsync(frame.ToBytes(), _detached.Token);
            }
            catch (Exception error) when (IsClosed(error))
            {
                Detach();
            }
        }
    }

    /// <summary>Serves the agent's connection. The agent kills the command when this returns.</summary>
    public async Task ServeAsync(Stream agent)
    {
        if (!_agent.TrySetResult(agent))
            return;
        // A client that does not read must not delay a cutover.
        await ForwardAsync(agent).WaitAsync(_detached.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Detach();
    }

    /// <summary>Sends a frame to the client; false if it has disconnected.</summary>
    public async Task<bool> TrySendAsync(CommandFrame frame)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_sending, CancellationToken.None);
        try
        {
            await client.WriteAsync(frame.ToBytes());
            return true;
        }
        catch (Exception error) when (IsClosed(error))
        {
            return false;
        }
    }

    /// <summary>Closes the agent's connection.</summary>
    public void Detach() => _detached.Cancel();

    /// <inheritdoc/>
    public void Dispose() => Detach();

    private async Task ForwardAsync(Stream agent)
    {
        while (await TryReadAsync(agent, _detached.Token) is { } frame)
        {
            if (frame.Kind == CommandFrameKind.Exit)
            {
                IsComplete =
                    await FlushAsync(CommandFrameKind.Output, output) && await FlushAsync(CommandFrameKind.Error, errors);
                return;
            }
            // A guest cannot send the frames that end the command.
            if (frame.Kind is not (CommandFrameKind.Output or CommandFrameKind.Error or CommandFrameKind.Ack))
                continue;
            StreamRedactor? redactor = frame.Kind == CommandFrameKind.Output ? output : errors;
            if (frame.Kind != CommandFrameKind.Ack && redactor is not null)
                frame = frame with { Payload = redactor.Redact(frame.Payload.Span, isFinal: false) };
            if (!await TrySendAsync(frame))
                return;
        }
    }

    private async Task<bool> FlushAsync(CommandFrameKind kind, StreamRedactor? redactor) =>
        redactor?.Redact([], isFinal: true) is not [_, ..] rest || await TrySendAsync(new(kind, rest));

    private static async Task<CommandFrame?> TryReadAsync(Stream connection, CancellationToken cancellation)
    {
        try
        {
            cancellation.ThrowIfCancellationRequested();
            return await CommandFrame.ReadAsync(connection, cancellation);
        }
        catch (Exception error) when (IsClosed(error))
        {
            return null;
        }
    }

    // Kestrel throws InvalidOperationException for the stream of a request that has ended.
    private static bool IsClosed(Exception error) =>
        error is IOException or OperationCanceledException or InvalidOperationException;
}

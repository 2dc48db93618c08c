using System.Net.Sockets;
using System.Text;
using Renci.SshNet;

namespace VersionManager.Fleet.Ssh;

/// <summary>A command on the host as a stream: writes go to its standard input, reads come from its standard output.</summary>
/// <remarks>
/// SSH.NET's own streams block a thread for each read and cannot be cancelled. A pump thread for each open channel makes reads
/// asynchronous and cancellable, so that dozens of nodes can be watched at once.
/// </remarks>
internal sealed class SshExecStream : Stream
{
    private const int LargeWrite = 32 * 1024;
    private const string EndLine = "vm: the command has ended";
    private readonly SshCommand _command;
    private readonly Stream _input;
    private readonly Task _execution;
    private readonly Queue<ArraySegment<byte>> _chunks = new();
    private readonly SemaphoreSlim _arrived = new(0);
    private readonly object _writing = new();
    private readonly object _closing = new();
    private Task<string>? _errors;
    private bool _inputEnded;
    private ArraySegment<byte> _current = new([]);
    private byte[] _before = [];
    private bool _ended;
    private int _disposals;

    private SshExecStream(SshClient client, string commandText)
    {
        Client = client;
        SshCommand command = _command = client.CreateCommand(commandText);
        try
        {
            _execution = command.ExecuteAsync();
        }
        catch (Exception error) when (SshSessionPool.IsRefusal(error))
        {
            command.Dispose();
            throw;
        }
        try
        {
            _input = command.CreateInputStream();
        }
        catch (InvalidOperationException)
        {
            // The program has ended already, such as one that does not exist: its output and status say why.
            _input = Null;
        }
        _execution.ContinueWith(
            t => _ = t.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
        new Thread(Pump) { IsBackground = true, Name = "vm channel" }.Start();
    }

    /// <summary>The connection that the command runs on.</summary>
    public SshClient Client { get; }

    /// <summary>Called once, when the stream is disposed of.</summary>
    public Action? Closed { get; set; }

    /// <summary>Makes the reader's error if the program wrote nothing at all; null to let the reader see the end of the
    /// stream.</summary>
    public Func<SshExecStream, CancellationToken, Task<Exception>>? WhenSilent { get; set; }

    /// <summary>Whether the program has written anything.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Whether the login shell ran the command.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>What the login shell wrote, where it did not run the command.</summary>
    public string LoginText => Encoding.UTF8.GetString(_before);

    /// <summary>Starts <paramref name="commandLine"/>, of a POSIX shell, on the host.</summary>
    public static Task<SshExecStream> OpenAsync(SshClient client, string commandLine, CancellationToken cancellation) =>
        // Opening blocks until the server's answer.
        Task.Factory.StartNew(
            () => new SshExecStream(client, LoginShell.CommandFor(commandLine)),
            cancellation,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Extends a command line so that its channel stays open until <see cref="CloseInputAtEnd"/> has closed the
    /// input, for up to 2 s.</summary>
    /// <remarks>SSH.NET can send data just after it has acknowledged the end of a channel, and sshd then drops the whole
    /// connection. The command line must not call <c>exit</c>.</remarks>
    public static string Lingering(string commandLine) =>
        // A login script may have redirected standard error, and sudo may leave the input non-blocking, which fails cat.
        $"{commandLine}; s=$?; [ /dev/fd/1 -ef /dev/fd/2 ] || printf '\\n%s\\n' '{EndLine}' >&2; "
        + "timeout 1 cat >/dev/null 2>&1 || sleep 1; exit $s";

    /// <summary>Closes the input once a <see cref="Lingering"/> command line has ended, and discards later writes.</summary>
    public void CloseInputAtEnd() =>
        _errors = Task.Factory.StartNew(
            ReadErrors,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Waits for the program's end; returns its exit status (-1 when a signal ended it) and its standard
    /// error.</summary>
    public async Task<(int ExitStatus, string Error)> EndAsync(CancellationToken cancellation)
    {
        await _execution.WaitAsync(cancellation).ConfigureAwait(false);
        return (_command.ExitStatus ?? -1, _errors is null ? _command.Error : await _errors.ConfigureAwait(false));
    }

    /// <summary>Ends the program's standard input.</summary>
    public void CloseInput() => _input.Dispose();

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            lock (_chunks)
            {
                // Also for an empty buffer, with which a reader asks whether there is something to read.
                if (_current.Count > 0 || _chunks.Count > 0)
                    return Take(buffer.Span);
                if (_ended)
                    break;
            }
            await _arrived.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        if (!HasWritten && _disposals == 0 && WhenSilent is not null)
            throw await WhenSilent(this, cancellationToken).ConfigureAwait(false);
        return 0;
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (buffer.Length < LargeWrite)
        {
            Write(buffer.Span);
            return ValueTask.CompletedTask;
        }
        // This may block on the receiver's window.
        return new ValueTask(
            Task.Factory.StartNew(
                () => Write(buffer.Span),
                cancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );
    }

    /// <inheritdoc/>
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_writing)
        {
            if (!_inputEnded)
                _input.Write(buffer);
        }
    }

    /// <inheritdoc/>
    public override void Flush() { }

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        // The pump ends by itself when the command closes its streams.
        if (disposing && Interlocked.Increment(ref _disposals) == 1)
        {
            try
            {
                lock (_closing)
                    _command.Dispose();
            }
            finally
            {
                Closed?.Invoke();
            }
        }
        base.Dispose(disposing);
    }

    private int Take(Span<byte> buffer)
    {
        if (_current.Count == 0)
            _current = _chunks.Dequeue();
        int taken = Math.Min(buffer.Length, _current.Count);
        _current.AsSpan(0, taken).CopyTo(buffer);
        _current = _current[taken..];
        return taken;
    }

    private void Pump()
    {
        Stream output = _command.OutputStream;
        try
        {
            while (true)
            {
                byte[] buffer = new byte[16 * 1024];
                int read = output.Read(buffer, 0, buffer.Length);
                if (read == 0)
                    break;
                ArraySegment<byte> chunk = OfCommand(new ArraySegment<byte>(buffer, 0, read));
                if (chunk.Count == 0)
                    continue;
                lock (_chunks)
                {
                    HasWritten = true;
                    _chunks.Enqueue(chunk);
                }
                _arrived.Release();
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or Renci.SshNet.Common.SshException)
        {
            // The connection broke: readers see the end of the stream and report it.
        }
        lock (_chunks)
            _ended = true;
        _arrived.Release();
    }

    private string ReadErrors()
    {
        StringBuilder text = new();
        try
        {
            using StreamReader reader = new(_command.ExtendedOutputStream, leaveOpen: true);
            while (reader.ReadLine() is { } line)
            {
                if (line == EndLine)
                    EndInput();
                else
                    text.Append(line).Append('\n');
            }
        }
        catch (Exception error)
            when (error is IOException or InvalidOperationException or SocketException or Renci.SshNet.Common.SshException)
        {
            // The connection broke: readers see the end of the stream and report it.
        }
        return text.ToString();
    }

    private void EndInput()
    {
        lock (_writing)
            _inputEnded = true;
        // Dispose closes the channel, after which nothing may be sent either. It must not wait for a blocked write.
        lock (_closing)
        {
            if (_disposals > 0)
                return;
            // SSH.NET sends no end of input unless something was written.
            if (_input.Position == 0)
                _input.WriteByte(0);
            CloseInput();
        }
    }

    // Leaves out what the login shell wrote before the command.
    private ArraySegment<byte> OfCommand(ArraySegment<byte> chunk)
    {
        if (HasBegun)
            return chunk;
        _before = [.. _before, .. chunk];
        int mark = _before.AsSpan().IndexOf(LoginShell.Mark);
        if (mark < 0)
            return new([]);
        HasBegun = true;
        ArraySegment<byte> own = new ArraySegment<byte>(_before)[(mark + LoginShell.Mark.Length)..];
        _before = [];
        return own;
    }

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();
}

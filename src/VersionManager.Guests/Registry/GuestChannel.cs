using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;

namespace VersionManager.Guests.Registry;

/// <summary>
/// The daemon's side of its conversation with one guest's agent. Commands wait here until the agent asks for them, and who sent
/// one waits until the agent brings its result. The agent asks with the number of the last command that it has, and gets the next
/// one: so no command is lost with a connection, and none is carried out twice. The agent keeps the count, also for the next
/// daemon, whatever that one's clock says.
/// </summary>
internal sealed class GuestChannel
{
    private readonly Lock _lock = new();
    private readonly List<Pending> _pending = [];
    private readonly HashSet<long> _streaming = [];
    private TaskCompletionSource _changed = NewSignal();
    private long _lastNumber;
    private int _listeners;

    /// <summary>How far the guest has come, as its agent has said last.</summary>
    public GuestStage Stage { get; private set; }

    /// <summary>Whether a command that streams may be running.</summary>
    public bool HasStreams
    {
        get
        {
            lock (_lock)
                return _streaming.Count > 0 || _pending.Exists(pending => pending.Command.Streams);
        }
    }

    /// <summary>The agent says how far the guest has come.</summary>
    public void Report(GuestStage stage)
    {
        lock (_lock)
        {
            if (stage <= Stage)
                return;
            Stage = stage;
            Signal();
        }
    }

    /// <summary>Returns when the guest has reached <paramref name="stage"/>.</summary>
    public Task WaitForAsync(GuestStage stage, CancellationToken cancellation) =>
        WaitUntilAsync(() => Stage >= stage, cancellation);

    /// <summary>Returns when the agent is waiting for a command.</summary>
    public Task WaitForListenerAsync(CancellationToken cancellation) => WaitUntilAsync(() => _listeners > 0, cancellation);

    /// <summary>Returns when every command that streams has exited, including those whose senders have stopped waiting. Forgets
    /// those that have not reported back by <paramref name="timeout"/>.</summary>
    public async Task WaitForStreamsAsync(CancellationToken timeout)
    {
        await WaitUntilAsync(() => _streaming.Count == 0, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            _streaming.Clear();
    }

    private async Task WaitUntilAsync(Func<bool> condition, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (condition())
                    return;
                changed = _changed.Task;
            }
            await changed.WaitAsync(cancellation);
        }
    }

    /// <summary>Has the agent carry a command out, and returns the result.</summary>
    public async Task<CommandResult> SendAsync(GuestCommand command, CancellationToken cancellation)
    {
        var pending = new Pending(command);
        lock (_lock)
        {
            _pending.Add(pending);
            Signal();
        }
        try
        {
            return await pending.Result.Task.WaitAsync(cancellation);
        }
        finally
        {
            lock (_lock)
                _pending.Remove(pending);
        }
    }

    /// <summary>The first command after the one numbered <paramref name="after"/>; null when none comes until
    /// <paramref name="cancellation"/>.</summary>
    public async Task<GuestCommand?> NextAsync(long after, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _listeners++;
            Signal();
        }
        try
        {
            GuestCommand? next = null;
            await WaitUntilAsync(() => (next = FirstAfter(after)) is not null, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return next;
        }
        finally
        {
            lock (_lock)
                _listeners--;
        }
    }

    /// <summary>The agent brings a result; false when nobody waits for it any more.</summary>
    public bool Complete(long number, CommandResult result)
    {
        lock (_lock)
        {
            if (_streaming.Remove(number))
                Signal();
            return Find(number)?.Result.TrySetResult(result) == true;
        }
    }

    /// <summary>The agent passes on what a hook says of its progress; false when nobody waits for it any more.</summary>
    public bool Advance(long number, CommandProgress progress)
    {
        Pending? pending;
        lock (_lock)
            pending = Find(number);
        pending?.Command.Progress?.Invoke(progress);
        return pending is not null;
    }

    /// <summary>The agent brings output of a command, or asks with none whether the command is to go on; false when nobody waits
    /// for it any more.</summary>
    public async Task<bool> PassAsync(long number, GuestCommandOutput output)
    {
        Pending? pending;
        lock (_lock)
            pending = Find(number);
        if (pending?.Command.Output is not { } pass)
            return false;
        try
        {
            if (output is { Output: not null } or { Error: not null })
                await pass(output);
            return true;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            // The reader has left.
            return false;
        }
    }

    /// <summary>What serves the connection of an attached command; null when nobody waits for it any more.</summary>
    public Func<Stream, Task>? FindConnection(long number)
    {
        lock (_lock)
            return Find(number)?.Command.Connection;
    }

    private GuestCommand? FirstAfter(long after)
    {
        _lastNumber = Math.Max(_lastNumber, after);
        foreach (Pending pending in _pending)
        {
            if (pending.Command.Number == 0)
            {
                pending.Command = pending.Command with { Number = ++_lastNumber };
                if (pending.Command.Streams)
                    _streaming.Add(_lastNumber);
            }
            if (pending.Command.Number > after)
                return pending.Command;
        }
        return null;
    }

    private Pending? Find(long number) => number == 0 ? null : _pending.Find(pending => pending.Command.Number == number);

    private void Signal()
    {
        TaskCompletionSource changed = _changed;
        _changed = NewSignal();
        changed.SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed class Pending(GuestCommand command)
    {
        /// <summary>The command; its number is 0 until the agent is given it.</summary>
        public GuestCommand Command { get; set; } = command;

        public TaskCompletionSource<CommandResult> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

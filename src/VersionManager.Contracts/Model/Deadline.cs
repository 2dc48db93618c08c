namespace VersionManager.Contracts;

/// <summary>A token that is cancelled after a timeout, or with another token.</summary>
public sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _linked;

    /// <summary>Starts the timeout.</summary>
    public Deadline(TimeSpan timeout, TimeProvider clock, CancellationToken cancellation)
    {
        _timeout = new CancellationTokenSource(timeout, clock);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(_timeout.Token, cancellation);
    }

    /// <summary>Cancelled by the timeout or by the other token.</summary>
    public CancellationToken Token => _linked.Token;

    /// <summary>Whether the timeout has passed.</summary>
    public bool HasExpired => _timeout.IsCancellationRequested;

    /// <summary>Waits for something, and returns false if the timeout expires first.</summary>
    public static async Task<bool> TryWaitAsync(
        Func<CancellationToken, Task> wait,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellation
    )
    {
        using var deadline = new Deadline(timeout, clock, cancellation);
        try
        {
            await wait(deadline.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            return false;
        }
    }

    /// <summary>Returns a result, or null if the timeout expires first.</summary>
    public static async Task<T?> TryGetAsync<T>(
        Func<CancellationToken, Task<T?>> get,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellation
    )
        where T : class
    {
        using var deadline = new Deadline(timeout, clock, cancellation);
        try
        {
            return await get(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _linked.Dispose();
        _timeout.Dispose();
    }
}

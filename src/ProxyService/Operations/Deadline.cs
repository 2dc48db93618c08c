namespace VersionManager.ProxyService.Operations;

/// <summary>A token that is cancelled after a timeout, or with another token.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _linked;

    public Deadline(TimeSpan timeout, TimeProvider clock, CancellationToken cancellation)
    {
        _timeout = new CancellationTokenSource(timeout, clock);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(_timeout.Token, cancellation);
    }

    public CancellationToken Token => _linked.Token;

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
            await wait(deadline.Token);
            return true;
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _linked.Dispose();
        _timeout.Dispose();
    }
}

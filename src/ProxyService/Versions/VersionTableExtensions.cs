namespace VersionManager.ProxyService.Versions;

/// <summary>Ties work to a state of the version table.</summary>
internal static class VersionTableExtensions
{
    /// <summary>Runs work, and cancels it as soon as a condition stops holding.</summary>
    /// <returns>False if the work was cancelled for that reason.</returns>
    public static async Task<bool> RunWhileAsync(
        this VersionTable versions,
        Func<VersionView, bool> condition,
        Func<CancellationToken, Task> work,
        CancellationToken cancellation
    )
    {
        if (!condition(versions.View))
            return false;
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task ended = versions.WaitAsync(view => !condition(view), done.Token);
        Task working = work(done.Token);
        await Task.WhenAny(working, ended);
        await done.CancelAsync();
        try
        {
            await working;
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && ended.IsCompletedSuccessfully)
        {
            return false;
        }
    }
}

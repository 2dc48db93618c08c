using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Writes;

/// <summary>Makes concurrent writes to one path reach all versions in the same order.</summary>
/// <remarks>
/// While only one version runs, writes share their path's lock. The order of such overlapping writes is unknown and cannot be
/// repeated elsewhere, so they count as <see cref="UnreplicatedWrites"/>. A write that overlaps no other is as good as ordered.
/// </remarks>
internal sealed class WriteOrder(UnreplicatedWrites unreplicated)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, PathLock> _paths = new(StringComparer.Ordinal);

    /// <summary>Waits for a path's lock, in order of arrival.</summary>
    /// <param name="path">The path.</param>
    /// <param name="canShare">Whether the write may overlap others while only one version runs.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async ValueTask<Lease> EnterAsync(string path, bool canShare, CancellationToken cancellationToken)
    {
        Lease lease;
        TaskCompletionSource granted;
        lock (_gate)
        {
            if (!_paths.TryGetValue(path, out PathLock? entry))
                _paths.Add(path, entry = new PathLock(path));
            lease = new Lease(this, entry);
            if (entry.Waiting.Count == 0 && TryAcquire(entry, canShare))
                return lease;
            granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            entry.Waiting.Enqueue((granted, canShare));
        }
        await WaitAsync(granted, cancellationToken);
        return lease;
    }

    private async Task WaitAsync(TaskCompletionSource granted, CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration registration = cancellationToken.Register(() =>
        {
            lock (_gate)
                granted.TrySetCanceled(cancellationToken);
        });
        await granted.Task;
    }

    private bool TryAcquire(PathLock entry, bool canShare)
    {
        if (entry.Holders == 0)
        {
            entry.SharedAt = canShare ? unreplicated.SoleVersion : null;
        }
        else
        {
            if (!canShare || entry.SharedAt is not { } version || !unreplicated.TryBegin(version))
                return false;
            // All holders together count as one.
            if (entry.HasOverlap)
                unreplicated.End();
            entry.HasOverlap = true;
        }
        entry.Holders++;
        return true;
    }

    private void Release(PathLock entry)
    {
        lock (_gate)
        {
            if (--entry.Holders == 0 && entry.HasOverlap)
            {
                entry.HasOverlap = false;
                unreplicated.End();
            }
            while (entry.Waiting.TryPeek(out var next) && (next.Granted.Task.IsCanceled || TryAcquire(entry, next.CanShare)))
                entry.Waiting.Dequeue().Granted.TrySetResult();
            if (entry.Holders == 0)
                _paths.Remove(entry.Path);
        }
    }

    /// <summary>One write's hold on a path's lock.</summary>
    internal sealed class Lease(WriteOrder owner, PathLock entry) : IDisposable
    {
        private bool _isReleased;

        /// <summary>Keeps further writes out. Fails if the write has already overlapped another.</summary>
        public bool TryMakeExclusive()
        {
            lock (owner._gate)
            {
                if (!entry.HasOverlap)
                    entry.SharedAt = null;
                return !entry.HasOverlap;
            }
        }

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isReleased, true))
                owner.Release(entry);
        }
    }

    internal sealed class PathLock(string path)
    {
        public string Path => path;

        public Queue<(TaskCompletionSource Granted, bool CanShare)> Waiting { get; } = new();

        public int Holders { get; set; }

        /// <summary>The only version that the holders write to; null if the lock is exclusive.</summary>
        public Version? SharedAt { get; set; }

        public bool HasOverlap { get; set; }
    }
}

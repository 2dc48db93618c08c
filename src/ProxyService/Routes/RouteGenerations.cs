using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routes;
using VersionManager.ProxyService.Hosting;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Routes;

/// <summary>Numbers the changes of the node's routes, and knows which generation the reconciler has applied to the
/// kernel.</summary>
internal sealed class RouteGenerations(TimeProvider clock) : IRoutePublisher
{
    private readonly ChangeFeed<long> _requested = new(0, clock);
    private readonly ChangeFeed<Applied> _applied = new(new Applied(0, [], Error: null), clock);

    /// <summary>The latest generation.</summary>
    public long Requested => _requested.Value;

    /// <summary>Starts a generation, and returns its number.</summary>
    public long Request()
    {
        lock (_requested)
        {
            _requested.Publish(Requested + 1);
            return Requested;
        }
    }

    /// <summary>Returns the latest generation, as soon as that is not the one in the kernel.</summary>
    public Task<long> NextAsync(CancellationToken cancellation) =>
        _requested.WaitAsync(latest => latest > _applied.Value.Generation || _applied.Value.Error is not null, cancellation);

    public void ReportApplied(long generation, RouteTable table) =>
        _applied.Publish(
            new Applied(
                generation,
                [
                    .. table
                        .Guests.Where(guest => guest.TakesPeers)
                        .Select(guest => new ReleaseKey(guest.Application, guest.Version)),
                ],
                Error: null
            )
        );

    public void ReportFailed(long generation, string error) =>
        _applied.Publish(_applied.Value with { Generation = generation, Error = error });

    /// <summary>Waits until the kernel has this generation or a later one.</summary>
    /// <exception cref="RefusalException">The last attempt to apply it has failed.</exception>
    public async Task WaitAsync(long generation, CancellationToken cancellation)
    {
        if (await _applied.WaitAsync(applied => applied.Generation >= generation, cancellation) is { Error: { } error })
            throw new RefusalException(
                ProblemCode.InternalError,
                $"The node's routes could not be changed: {error}",
                "See the daemon's log; nft and ip must work on this node."
            );
    }

    /// <inheritdoc/>
    public Task FlushAsync(CancellationToken cancellation) => WaitAsync(Request(), cancellation);

    /// <inheritdoc/>
    public bool IsApplied(ReleaseKey key) => _applied.Value.Serving.Contains(key);

    /// <inheritdoc/>
    public Task WaitAppliedAsync(ReleaseKey key, CancellationToken cancellation) =>
        _applied.WaitAsync(applied => applied.Serving.Contains(key), cancellation);

    private sealed record Applied(long Generation, ImmutableHashSet<ReleaseKey> Serving, string? Error);
}

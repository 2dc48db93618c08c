using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Gateways;

/// <summary>What a gateway has in flight at one version.</summary>
/// <param name="Requests">The requests that are expected to end.</param>
/// <param name="Streams">WebSockets, event streams and the like.</param>
/// <param name="HasOldRoutes">Whether it may still send new requests to a draining version.</param>
internal readonly record struct GatewayLoad(int Requests, int Streams = 0, bool HasOldRoutes = false);

/// <summary>What upgrades, migrations and stops need of the gateways; every call answers at once where an application has
/// none.</summary>
internal interface IGateways
{
    /// <summary>Waits until the application's gateway routes by a list that has the version.</summary>
    Task WaitUntilUsedAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>Waits for a few seconds at most until the application's gateway uses the latest routes.</summary>
    Task WaitUntilCurrentAsync(string application, CancellationToken cancellation);

    /// <summary>What is in flight at the version; null if the gateway does not respond.</summary>
    Task<GatewayLoad?> LoadAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>A migration has made good what the version missed.</summary>
    Task CaughtUpAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>The version never comes back.</summary>
    Task ForgetAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>What the gateway counted; null where the application has none, or it cannot be asked.</summary>
    Task<GatewayUsage?> UsageAsync(string application, CancellationToken cancellation);

    /// <summary>The divergences that have not ended; null where the application has no gateway, or it cannot be asked.</summary>
    Task<DivergenceList?> DivergencesAsync(string application, CancellationToken cancellation);

    /// <summary>Versions that missed acknowledged writes: not to be migrated from, unless there is no other.</summary>
    Task<ImmutableHashSet<Version>> BehindAsync(string application, CancellationToken cancellation);
}

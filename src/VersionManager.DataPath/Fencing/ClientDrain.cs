using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;

namespace VersionManager.DataPath.Fencing;

/// <inheritdoc/>
internal sealed class ClientDrain(RouterContext context, FlowCache? cache, ReleaseKey key) : IClientDrain
{
    /// <inheritdoc/>
    public Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation) =>
        Task.Run(() => ClientDisconnector.Run(context, cache, key), cancellation);

    /// <inheritdoc/>
    public void Dispose() { }
}

using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Passes each peer's stream to the handler of its purpose.</summary>
internal sealed class PeerPurposes : IPeerStreamHandler
{
    /// <summary>The handlers by purpose. They use the data path, so they are added after that is made and before it
    /// starts.</summary>
    public Dictionary<string, IPeerStreamHandler> Handlers { get; } = [];

    /// <inheritdoc/>
    public PeerAnswer Check(PeerRequest request) =>
        Handlers.GetValueOrDefault(request.Purpose)?.Check(request) ?? StreamStatus.Malformed;

    /// <inheritdoc/>
    public Task HandleAsync(PeerStream stream, PeerRequest request, CancellationToken cancellation) =>
        Handlers[request.Purpose].HandleAsync(stream, request, cancellation);
}

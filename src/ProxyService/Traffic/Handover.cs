using VersionManager.Contracts;

namespace VersionManager.ProxyService.Traffic;

/// <summary>The replacement of a version's process by another one on the same data: an import, a restart or an export.</summary>
/// <param name="Id">Tells it from earlier ones.</param>
/// <param name="Version">The version.</param>
/// <param name="Grace">How long requests in flight may take when the pause begins.</param>
/// <param name="InvolvesHost">Whether one of the two processes is a service of the host.</param>
/// <param name="Stage">What it needs of the clients now.</param>
internal sealed record Handover(string Id, Version Version, TimeSpan Grace, bool InvolvesHost, HandoverStage Stage)
{
    /// <summary>The gateway's ports, while they move to or from the host's service. Their new clients wait.</summary>
    public IReadOnlyList<ManagedPort> HeldPorts { get; init; } = [];

    /// <summary>Whether the gateway must not run, because the host's service may have its ports.</summary>
    public bool StopsGateway { get; init; }
}

/// <summary>What a handover needs of the clients.</summary>
internal enum HandoverStage
{
    /// <summary>Nothing. Upgrades and cutovers of the application wait.</summary>
    Open,

    /// <summary>Their connections are watched, so that the drain can start at once.</summary>
    Watched,

    /// <summary>The gateway also holds new requests, and cuts off none that is in flight.</summary>
    Finishing,

    /// <summary>New ones wait, and open connections are closed between requests.</summary>
    Held,
}

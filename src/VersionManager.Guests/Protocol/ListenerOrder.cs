namespace VersionManager.Guests.Protocol;

/// <summary>Replaces the host's listeners that an agent has. They come with the message, and the agent confirms it by sending
/// it back.</summary>
/// <param name="Id">Tells the confirmation from those of earlier orders.</param>
/// <param name="Accepts">Whether the server gets their clients. Otherwise the agent only keeps them open.</param>
/// <param name="Targets">For each listener, where the server listens in the guest: a path, or an address and a port.</param>
internal sealed record ListenerOrder(long Id, bool Accepts, IReadOnlyList<string> Targets)
{
    /// <summary>The agent's descriptor that the daemon copies to send orders.</summary>
    public const int Channel = 200;
}

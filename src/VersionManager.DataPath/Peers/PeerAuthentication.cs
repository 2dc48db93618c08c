using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using VersionManager.Contracts.Wire;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Peers;

/// <summary>
/// What this node demands of a host before it takes it for a node: that it proves itself by its <see cref="NodeCertificate"/>.
/// Nodes that were known before may carry on their guests' traffic without one, so that a running fleet gets its key one node
/// after another. One of them may be a stranger, so they exchange no releases and no tombstones, and their other streams are
/// <see cref="PeerStream.IsUncertified"/>.
/// </summary>
/// <remarks>It demands nothing until <see cref="Join"/> or <see cref="Isolate"/>, one of which a daemon calls first.</remarks>
public sealed class PeerAuthentication
{
    // Handshakes cost memory and time, and anybody can begin one.
    private const int MostHandshakesOfAHost = 64,
        MostStrangers = 1024;

    private readonly ConcurrentDictionary<uint, int> _handshakes = new();
    private readonly ConcurrentDictionary<uint, bool> _strangers = new();
    private volatile State _state = new(IsClosed: false, Certificate: null, ImmutableHashSet<uint>.Empty);

    /// <summary>Raised, on any thread, when there is one less of the <see cref="Older"/> nodes.</summary>
    public event Action? OlderChanged;

    /// <summary>Raised when the node has joined a fleet, or goes on in one.</summary>
    public event Action? Joined;

    /// <summary>The node's certificate; null while it has none.</summary>
    public NodeCertificate? Certificate => _state.Certificate;

    /// <summary>The nodes that were known before this one joined the fleet, and have not proved themselves yet.</summary>
    public IReadOnlyCollection<IPAddress> Older => [.. _state.Older.Select(Ipv4.ToAddress)];

    /// <summary>Whether the node has never had a fleet key, and therefore has no peers.</summary>
    public bool IsIsolated => _state.IsIsolated;

    /// <summary>Whether it demands anything.</summary>
    internal bool IsClosed => _state.IsClosed;

    /// <summary>Accepts no host as a peer until the node joins a fleet.</summary>
    public void Isolate() => _state = new State(IsClosed: true, Certificate: null, []) { IsIsolated = true };

    /// <summary>Joins a fleet, or goes on in one.</summary>
    /// <param name="certificate">The node's certificate; null where it is lost: then nobody can prove anything to the
    /// node.</param>
    /// <param name="older">The nodes that may go on without a certificate.</param>
    public void Join(NodeCertificate? certificate, IEnumerable<IPAddress> older)
    {
        _state = new State(IsClosed: true, certificate, [.. older.Select(Ipv4.ToUInt32)]);
        Joined?.Invoke();
    }

    /// <summary>Has a host prove itself from now on, whatever was known of it.</summary>
    public void Forget(IPAddress host) => Proved(Ipv4.ToUInt32(host));

    /// <summary>Whether a host must prove itself.</summary>
    internal bool IsRequiredOf(uint host)
    {
        State state = _state;
        return state.IsClosed && !state.Older.Contains(host);
    }

    /// <summary>Whether a host must prove itself on a connection between daemons with this purpose.</summary>
    internal bool IsRequiredOf(uint host, string purpose) =>
        IsRequiredOf(host) || (purpose is "sync" or "synced" or MarkMessage.Purpose && IsOlder(host));

    /// <summary>Whether a host is one of the <see cref="Older"/> nodes.</summary>
    internal bool IsOlder(uint host) => _state.Older.Contains(host);

    /// <summary>Records that a host proved to be a node of the fleet: from now on it always has to.</summary>
    internal void Proved(uint host)
    {
        State state = _state;
        if (!state.Older.Contains(host))
            return;
        if (Interlocked.CompareExchange(ref _state, state with { Older = state.Older.Remove(host) }, state) == state)
            OlderChanged?.Invoke();
        else
            Proved(host);
    }

    /// <summary>Takes a place for the handshake of a host that connected, until <see cref="EndHandshake"/>; false where the host
    /// has too many under way.</summary>
    internal bool TryBeginHandshake(uint host)
    {
        if (_handshakes.AddOrUpdate(host, 1, (_, count) => count + 1) <= MostHandshakesOfAHost)
            return true;
        EndHandshake(host);
        return false;
    }

    /// <summary>Frees the place.</summary>
    internal void EndHandshake(uint host)
    {
        if (_handshakes.AddOrUpdate(host, 0, (_, count) => count - 1) == 0)
            _handshakes.TryRemove(KeyValuePair.Create(host, 0));
    }

    /// <summary>Records that a host did not prove itself; false where that is known already, so that a stranger cannot fill the
    /// log.</summary>
    internal bool IsNewStranger(uint host) => _strangers.Count < MostStrangers && _strangers.TryAdd(host, true);

    private sealed record State(bool IsClosed, NodeCertificate? Certificate, ImmutableHashSet<uint> Older)
    {
        public bool IsIsolated { get; init; }
    }
}

using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Peers;

/// <summary>
/// The state of each host. A host becomes a known node by a TCP handshake on the overlay, since anybody can forge the sender of a
/// datagram. It stays one until it was silent for a week. An unmanaged host is asked again after a while.
/// </summary>
/// <param name="store">Remembers the known nodes.</param>
/// <param name="known">Those that it remembers.</param>
/// <param name="unmanagedLifetime">The longest time that a host counts as unmanaged.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerTable(
    IPeerStore store,
    IReadOnlyCollection<KnownNode> known,
    TimeSpan unmanagedLifetime,
    TimeProvider time
)
{
    /// <summary>The most nodes that are known. Beyond, a new one takes the place of one that was silent for an hour. If there is
    /// none, guests do not reach the new one.</summary>
    public const int MaximalNodes = 65_536;

    /// <summary>How long a node may be silent before it is forgotten.</summary>
    public static readonly TimeSpan NodeLifetime = TimeSpan.FromDays(7);

    private const int MaximalUnmanaged = 16_384;
    private static readonly TimeSpan FirstLifetime = TimeSpan.FromSeconds(2),
        SweepInterval = TimeSpan.FromMinutes(1),
        SaveInterval = TimeSpan.FromDays(1),
        // Time to be heard again, however long this node was off and whatever happened to its clock.
        Grace = TimeSpan.FromDays(1),
        SilentLifetime = TimeSpan.FromMinutes(10),
        UnauthenticatedLifetime = TimeSpan.FromSeconds(5),
        Replaceable = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<uint, Entry> _entries = EntriesOf(known, time);
    private readonly Lock _turn = new();
    private int _unsaved;

    // When the longest silent node had been heard, the last time that there was no room.
    private long? _longestSilent;
    private long _swept = time.GetTimestamp(),
        _saved = time.GetTimestamp();

    /// <summary>A table that begins with what <paramref name="store"/> remembers.</summary>
    public PeerTable(IPeerStore store, TimeSpan unmanagedLifetime, TimeProvider time)
        : this(store, store.Load(), unmanagedLifetime, time) { }

    /// <summary>Raised, on any thread, when a host becomes a known node, is found unmanaged (and for how long that holds), or is
    /// forgotten.</summary>
    public event Action<uint, PeerState, TimeSpan>? Changed;

    /// <summary>Raised, on any thread, when there is no room for another node: seldom, however many there are.</summary>
    public event Action? Full;

    /// <summary>Whether this node has no peers now. Known nodes then count as down and get no traffic. They are not forgotten,
    /// because the daemon must not decide without them.</summary>
    public Func<bool> IsIsolated { get; init; } = () => false;

    /// <summary>The nodes' IPv6 addresses.</summary>
    public PeerAddresses Ip6 { get; } = new(known);

    /// <summary>Records a node's IPv6 addresses.</summary>
    public void HasIp6(uint node, IReadOnlyList<IPAddress> addresses)
    {
        Ip6.Set(node, addresses);
        Interlocked.Exchange(ref _unsaved, 1);
    }

    /// <summary>A host's state now.</summary>
    public PeerState StateOf(uint address)
    {
        if (!_entries.TryGetValue(address, out Entry? entry))
            return PeerState.Unknown;
        if (entry.IsNode && IsIsolated())
            return PeerState.Unauthenticated;
        return !entry.IsNode && Environment.TickCount64 >= entry.Until ? PeerState.Unknown : entry.State;
    }

    /// <summary>Whether the host was unmanaged when last asked, however long ago.</summary>
    public bool WasUnmanaged(uint address) =>
        _entries.TryGetValue(address, out Entry? entry) && entry.State == PeerState.Unmanaged;

    /// <summary>Whether the host is a known node, down or not.</summary>
    public bool IsNode(uint address) => _entries.TryGetValue(address, out Entry? entry) && entry.IsNode && !IsIsolated();

    /// <summary>Records a message whose sender may be forged. False where the sender is no known node: it must prove itself
    /// first.</summary>
    public bool Heard(uint address)
    {
        if (!_entries.TryGetValue(address, out Entry? entry) || !entry.IsNode || IsIsolated())
            return false;
        if (entry.State == PeerState.Down)
            Spoke(address);
        else
            entry.Hear();
        return true;
    }

    /// <summary>Records that a host spoke on the overlay over TCP: it is a node. If there is no room for another, it counts as
    /// one that does not speak with this node.</summary>
    public void Spoke(uint address)
    {
        // Nearly always known already, and then no lock is needed.
        if (_entries.TryGetValue(address, out Entry? entry) && entry.State == PeerState.Node)
        {
            entry.Hear();
            return;
        }

        lock (_turn)
        {
            bool isKnown = _entries.GetValueOrDefault(address)?.IsNode == true;
            if (!isKnown && !MakeRoom())
            {
                DoesNotSpeak(address);
                return;
            }

            _entries[address] = new Entry(PeerState.Node, 0, 0) { LastHeard = time.GetTimestamp() };
            if (isKnown)
                return;
        }

        Interlocked.Exchange(ref _unsaved, 1);
        Changed?.Invoke(address, PeerState.Node, default);
    }

    /// <summary>Records that a host refused, or did not answer, on the overlay port.</summary>
    /// <param name="address">The host.</param>
    /// <param name="refused">Whether it refused, as only a host without a daemon does; a time-out tells nothing about an unknown
    /// host.</param>
    /// <returns>The host's state now.</returns>
    public PeerState Failed(uint address, bool refused)
    {
        TimeSpan lifetime;
        lock (_turn)
        {
            Entry? entry = _entries.GetValueOrDefault(address);
            if (entry?.IsNode == true)
            {
                entry.Note(time.GetTimestamp());
                _entries[address] = new Entry(PeerState.Down, 0, 0) { LastHeard = entry.LastHeard };
                return PeerState.Down;
            }

            if (!refused)
                return PeerState.Unknown;
            if (entry is null && _entries.Count >= MaximalNodes + MaximalUnmanaged)
                return PeerState.Unmanaged;
            // It may be about to become a node: it is asked again soon at first, then more and more rarely.
            int refusals = entry?.Refusals ?? 0;
            lifetime = new Backoff(FirstLifetime, unmanagedLifetime).After(refusals + 1);
            _entries[address] = new Entry(
                PeerState.Unmanaged,
                Environment.TickCount64 + (long)lifetime.TotalMilliseconds,
                refusals + 1
            );
        }

        Changed?.Invoke(address, PeerState.Unmanaged, lifetime);
        return PeerState.Unmanaged;
    }

    /// <summary>Records that a host answers on other ports and not on the overlay port: it is unmanaged for ten minutes, unless
    /// it is a known node.</summary>
    public void Silent(uint address)
    {
        lock (_turn)
        {
            Entry? entry = _entries.GetValueOrDefault(address);
            if (entry?.IsNode == true || (entry is null && _entries.Count >= MaximalNodes + MaximalUnmanaged))
                return;
            long until = Environment.TickCount64 + (long)SilentLifetime.TotalMilliseconds;
            _entries[address] = new Entry(PeerState.Unmanaged, until, entry?.Refusals ?? 0);
        }

        Changed?.Invoke(address, PeerState.Unmanaged, SilentLifetime);
    }

    /// <summary>Records that a host is a node which does not speak with this one, so that guests do not reach it without a header
    /// either: another version could take them for clients.</summary>
    public void DoesNotSpeak(uint address)
    {
        lock (_turn)
        {
            Entry? entry = _entries.GetValueOrDefault(address);
            if (entry?.IsNode == true)
                return;
            // An unmanaged host can be asked again. This one must be remembered until the flow that asks is refused.
            if (entry is null && _entries.Count >= MaximalNodes + MaximalUnmanaged)
                _entries.TryRemove(_entries.Where(e => !e.Value.IsNode).MinBy(e => e.Value.Until).Key, out _);
            _entries[address] = new Entry(
                PeerState.Unauthenticated,
                Environment.TickCount64 + (long)UnauthenticatedLifetime.TotalMilliseconds,
                refusals: 0
            );
        }
    }

    /// <summary>Forgets a node; false where the host is not known as one. Should it speak again, it is known again.</summary>
    public bool Forget(uint address)
    {
        lock (_turn)
        {
            if (_entries.GetValueOrDefault(address)?.IsNode != true)
                return false;
            _entries.TryRemove(address, out _);
            _longestSilent = null;
        }

        Forgotten(address);
        return true;
    }

    /// <summary>The known nodes.</summary>
    public IReadOnlyCollection<IPAddress> Nodes() => [.. _entries.Where(e => e.Value.IsNode).Select(e => Ipv4.ToAddress(e.Key))];

    /// <summary>The unmanaged hosts, and for how long each is taken for one.</summary>
    public IEnumerable<(uint Address, TimeSpan Lifetime)> UnmanagedHosts()
    {
        long now = Environment.TickCount64;
        return _entries
            .Where(e => e.Value.State == PeerState.Unmanaged && e.Value.Until > now)
            .Select(e => (e.Key, TimeSpan.FromMilliseconds(e.Value.Until - now)));
    }

    /// <summary>Every host, for people to read.</summary>
    public IReadOnlyList<PeerInfo> Read() =>
        [
            .. from e in _entries
            orderby e.Key
            select new PeerInfo(Ipv4.ToAddress(e.Key), e.Value.IsNode && IsIsolated() ? PeerState.Down : e.Value.State),
        ];

    /// <summary>Forgets hosts that were silent for long, and saves the known nodes if they changed. One caller at a
    /// time.</summary>
    public void SaveIfChanged()
    {
        if (time.GetElapsedTime(_swept) >= SweepInterval)
            Sweep();
        if (time.GetElapsedTime(_saved) >= SaveInterval)
            Interlocked.Exchange(ref _unsaved, 1);
        if (Interlocked.Exchange(ref _unsaved, 0) == 0)
            return;
        DateTimeOffset now = time.GetUtcNow();
        store.Save([
            .. _entries
                .Where(e => e.Value.IsNode)
                .Select(e => new KnownNode(Ipv4.ToAddress(e.Key), now - time.GetElapsedTime(e.Value.LastHeard))
                {
                    Ip6 = Ip6.Of(e.Key),
                }),
        ]);
        _saved = time.GetTimestamp();
    }

    private static ConcurrentDictionary<uint, Entry> EntriesOf(IEnumerable<KnownNode> known, TimeProvider time)
    {
        DateTimeOffset now = time.GetUtcNow();
        long timestamp = time.GetTimestamp();
        var entries = new ConcurrentDictionary<uint, Entry>();
        foreach (KnownNode node in known.OrderByDescending(node => node.Heard ?? now).Take(MaximalNodes))
        {
            double silent = Math.Clamp((now - (node.Heard ?? now)).TotalSeconds, 0, (NodeLifetime - Grace).TotalSeconds);
            entries[Ipv4.ToUInt32(node.Address)] = new Entry(PeerState.Node, 0, 0)
            {
                LastHeard = timestamp - (long)(silent * time.TimestampFrequency),
            };
        }

        return entries;
    }

    private void Sweep()
    {
        _swept = time.GetTimestamp();
        List<uint> forgotten = [];
        lock (_turn)
        {
            foreach ((uint address, Entry entry) in _entries)
            {
                entry.Note(_swept);
                bool isOld = entry.IsNode
                    ? time.GetElapsedTime(entry.LastHeard) >= NodeLifetime
                    : Environment.TickCount64 - entry.Until > Replaceable.TotalMilliseconds;
                if (isOld && _entries.TryRemove(address, out _) && entry.IsNode)
                    forgotten.Add(address);
            }
        }

        forgotten.ForEach(Forgotten);
    }

    /// <summary>Makes room for another node; false where every known one was heard lately.</summary>
    private bool MakeRoom()
    {
        if (_entries.Count < MaximalNodes)
            return true;
        // Looking at each node takes long, and there may be many that ask for room.
        if (_longestSilent is { } heard && time.GetElapsedTime(heard) < Replaceable)
            return false;
        KeyValuePair<uint, Entry>[] nodes = [.. _entries.Where(e => e.Value.IsNode)];
        if (nodes.Length < MaximalNodes)
            return true;
        long now = time.GetTimestamp();
        foreach ((_, Entry entry) in nodes)
            entry.Note(now);
        (uint address, Entry oldest) = nodes.MinBy(e => e.Value.LastHeard);
        if (time.GetElapsedTime(oldest.LastHeard) < Replaceable)
        {
            _longestSilent = oldest.LastHeard;
            Full?.Invoke();
            return false;
        }

        _entries.TryRemove(address, out _);
        Forgotten(address);
        return true;
    }

    private void Forgotten(uint address)
    {
        Interlocked.Exchange(ref _unsaved, 1);
        Changed?.Invoke(address, PeerState.Unknown, default);
    }

    /// <summary>A host's state.</summary>
    private sealed class Entry(PeerState state, long until, int refusals)
    {
        private volatile bool _isHeard;

        public PeerState State => state;

        /// <summary>Until when the state of a host that is no known node holds, by
        /// <see cref="Environment.TickCount64"/>.</summary>
        public long Until => until;

        public int Refusals => refusals;

        public bool IsNode => State is PeerState.Node or PeerState.Down;

        /// <summary>When it was last heard, by the table's clock and as of the last <see cref="Note"/>.</summary>
        public long LastHeard { get; set; }

        /// <summary>Notes that it was heard. Each message calls this: it reads no clock, and seldom
        /// writes.</summary>
        public void Hear()
        {
            if (!_isHeard)
                _isHeard = true;
        }

        /// <summary>Sets the time at which it was last heard.</summary>
        public void Note(long now)
        {
            if (!_isHeard)
                return;
            _isHeard = false;
            LastHeard = now;
        }
    }
}

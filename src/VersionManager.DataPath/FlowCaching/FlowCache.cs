using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using VersionManager.Kernel.Bpf;
using VersionManager.Kernel.Networking;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.FlowCaching;

/// <summary>
/// Carries offloaded packets past routing, connection tracking and rules. The rules decide: what they did with a packet is done
/// with the next ones for two seconds. For datagrams these are the next of the flow. For streams they are the first segments of
/// others between the same guest, host and port, and each such stream then bypasses the rules to its end. A SYN with
/// <see cref="PacketMarks.Client"/> decides only for its own connection.
/// </summary>
/// <remarks>
/// Two BPF programs at the uplink and at each guest's link. They are like the kernel's flowtables, which not every kernel has,
/// but also work on guests' links, where the guest has the host's own address, and for the first packets of streams. They outlive
/// the daemon, and so do the streams. The next daemon replaces them.
/// </remarks>
internal sealed class FlowCache : IDisposable
{
    /// <summary>Set in a usage key for packets that go to the guest; see <c>paths.bpf.h</c>.</summary>
    internal const int TowardsGuest = 0x100;

    /// <summary>How long a decision of the rules is repeated.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private static readonly BpfHook[] s_hooks = [BpfHook.Egress, BpfHook.Ingress];

    private readonly Lock _gate = new();
    private readonly BpfObject _programs;
    private readonly BpfMap _usages;
    private readonly CarriedStreams _streams;
    private readonly Dictionary<int, (string Link, BpfAttachment[] Attachments)> _attached = [];
    private readonly HashSet<(int GuestLink, CachedConnection Connection)> _draining = [];
    private readonly bool _byFilters;
    private int _generation;
    private bool _disposed;

    /// <summary>Loads the programs, not attached to any interface.</summary>
    /// <param name="byFilters">Whether to attach them as on older kernels.</param>
    /// <exception cref="Win32Exception">The kernel cannot load them, or the process lacks the privilege.</exception>
    public FlowCache(bool byFilters = false)
    {
        _byFilters = byFilters;
        using Stream file = typeof(FlowCache).Assembly.GetManifestResourceStream("flow_cache.bpf.o")!;
        _programs = new BpfObject(file, new Dictionary<string, string> { ["streams"] = NameOfStreams() });
        _usages = _programs.Map("usages");
        _streams = new CarriedStreams(_programs.Map("streams"));
        Labelled = new LabelledFlows(_programs.Map("labelled_hosts"), _programs.Map("labelled_ports"));
        _programs.Set("carried_mark", PacketMarks.Carried);
        _programs.Set("client_mark", PacketMarks.Client);
        _programs.Set("lifetime", (int)BpfCalls.Ticks(Lifetime));
    }

    /// <summary>Flows over IPv6.</summary>
    public LabelledFlows Labelled { get; }

    /// <summary>Attaches the programs to these interfaces and no others, without interrupting those that are attached
    /// already.</summary>
    /// <exception cref="Win32Exception">The kernel cannot attach them.</exception>
    public void Follow(string uplink, IEnumerable<string> guestLinks)
    {
        lock (_gate)
        {
            // Cached flows leave with the link-layer addresses seen last, so the interface must have such addresses.
            if (!InterfaceCalls.IsEthernet(uplink))
                return;
            _programs.Set("uplink", InterfaceCalls.Index(uplink) ?? 0);
            Dictionary<int, string> wanted = [];
            foreach (string link in guestLinks.Prepend(uplink))
                if (InterfaceCalls.Index(link) is { } index)
                    wanted[index] = link;
            foreach (int gone in _attached.Keys.Except(wanted.Keys).ToArray())
                Forget(gone);
            foreach ((int index, string link) in wanted.Where(w => !_attached.ContainsKey(w.Key)))
                TryAttach(index, link, isUplink: link == uplink);
        }
    }

    /// <summary>Attaches the programs again where another program has removed them.</summary>
    /// <returns>The names of the interfaces.</returns>
    /// <exception cref="Win32Exception">The kernel refused.</exception>
    public IReadOnlyList<string> Restore()
    {
        lock (_gate)
            return
            [
                .. _attached
                    .Values.SelectMany(at => at.Attachments.Where(Restore).Select(_ => at.Link))
                    .Distinct(StringComparer.Ordinal),
            ];
    }

    /// <summary>Takes the programs of any daemon off all interfaces. The streams that they carry end.</summary>
    public static void Clean()
    {
        foreach (NetworkInterface link in NetworkInterface.GetAllNetworkInterfaces())
            if (InterfaceCalls.Index(link.Name) is { } index)
                BpfAttachment.Clean(index);
    }

    /// <summary>Empties the cache, so that every flow's next packet meets the rules. To be called when the rules have
    /// changed.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            if (!_disposed)
                _programs.Set("generation", ++_generation);
        }
    }

    /// <summary>Ends the streams of the guest behind a link: their next segments meet the rules, which know no such stream, and
    /// the peers hear so.</summary>
    public void EndStreams(string link)
    {
        lock (_gate)
        {
            if (!_disposed && _attached.FirstOrDefault(at => at.Value.Link == link).Key is not 0 and var index)
                _streams.End(index);
        }
    }

    /// <inheritdoc cref="CarriedStreams.Remove"/>
    public IReadOnlyCollection<CachedConnection> RemoveConnections(int guestLink, Func<CachedConnection, bool> matches)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return _streams.Remove(guestLink, matches);
        }
    }

    /// <inheritdoc cref="CarriedStreams.Open"/>
    public IReadOnlyCollection<CachedConnection> OpenConnections(int guestLink)
    {
        lock (_gate)
            return _disposed ? [] : _streams.Open(guestLink);
    }

    /// <inheritdoc cref="CarriedStreams.FindOpen"/>
    public CachedConnection? FindOpen(int guestLink, IPEndPoint guest, IPEndPoint remote)
    {
        lock (_gate)
            return _disposed ? null : _streams.FindOpen(guestLink, guest, remote);
    }

    /// <inheritdoc cref="CarriedStreams.AgeOf"/>
    public TimeSpan? AgeOf(int guestLink, CachedConnection connection)
    {
        lock (_gate)
            return _disposed ? null : _streams.AgeOf(guestLink, connection);
    }

    /// <inheritdoc cref="CarriedStreams.Contains"/>
    public bool Carries(int link, IPEndPoint from, IPEndPoint to)
    {
        lock (_gate)
            return !_disposed && _streams.Contains(link, from, to);
    }

    /// <summary>Drops the payload that a connection carries to a guest, for at most <paramref name="timeout"/>.</summary>
    public void BlockPayload(int guestLink, CachedConnection connection, TimeSpan timeout)
    {
        // The same clock as the programs have.
        long until = Stopwatch.GetTimestamp() + (long)timeout.TotalNanoseconds;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _programs.Map("draining").Update(CarriedStreams.KeyOfResponses(guestLink, connection), BitConverter.GetBytes(until));
            _draining.Add((guestLink, connection));
            _programs.Set("draining_count", _draining.Count);
        }
    }

    /// <summary>Undoes <see cref="BlockPayload"/>.</summary>
    public void UnblockPayload(int guestLink, CachedConnection connection)
    {
        lock (_gate)
        {
            if (_disposed || !_draining.Remove((guestLink, connection)))
                return;
            _programs.Map("draining").Delete(CarriedStreams.KeyOfResponses(guestLink, connection));
            _programs.Set("draining_count", _draining.Count);
        }
    }

    /// <summary>The open streams that bypass the rules.</summary>
    public IReadOnlyList<OpenStreams> CountStreams()
    {
        lock (_gate)
            return _disposed
                ? []
                :
                [
                    .. from open in _streams.Count()
                    where _attached.ContainsKey(open.Key.GuestLink)
                    select new OpenStreams(_attached[open.Key.GuestLink].Link, open.Key.Peer, open.Key.IsPlain, open.Value),
                ];
    }

    /// <summary>When the clients with <see cref="PacketMarks.Client"/> last connected to the guest behind each link.</summary>
    public IReadOnlyList<(string Link, uint Client, TimeSpan Idle)> RecentClients()
    {
        List<(string, uint, TimeSpan)> clients = [];
        long now = BpfCalls.TicksNow(),
            second = BpfCalls.Ticks(TimeSpan.FromSeconds(1));
        lock (_gate)
        {
            if (!_disposed)
                _programs.Map("recent_clients").ForEach(Add);
        }
        return clients;

        void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            var idle = TimeSpan.FromSeconds(Math.Max(0, now - BinaryPrimitives.ReadInt64LittleEndian(value)) / second);
            if (_attached.TryGetValue(BinaryPrimitives.ReadInt32LittleEndian(key), out (string Link, BpfAttachment[]) guest))
                clients.Add((guest.Link, BinaryPrimitives.ReadUInt32BigEndian(key[4..]), idle));
        }
    }

    /// <summary>The packets that bypassed the rules since the start, by guest's link, peer, protocol and direction.</summary>
    public IReadOnlyList<CachedUsage> ReadUsage()
    {
        List<CachedUsage> usage = [];
        lock (_gate)
        {
            if (!_disposed)
                _usages.ForEach((key, value) => usage.AddRange(Read(key, value)));
        }

        return usage;
    }

    /// <summary>Removes the counters of these peers.</summary>
    public void ForgetUsage(IReadOnlyCollection<uint> peers)
    {
        HashSet<uint> gone = [.. peers];
        lock (_gate)
        {
            if (!_disposed)
                ForgetUsage((_, peer) => gone.Contains(peer));
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_disposed)
                return;
            _disposed = true;
            _programs.Dispose();
        }
    }

    private CachedUsage[] Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        int index = BinaryPrimitives.ReadInt32LittleEndian(key),
            what = BinaryPrimitives.ReadInt32LittleEndian(key[8..]);
        return _attached.TryGetValue(index, out (string Link, BpfAttachment[] Attachments) guest)
            ?
            [
                new CachedUsage(
                    index,
                    guest.Link,
                    BinaryPrimitives.ReadUInt32BigEndian(key[4..]),
                    (byte)what,
                    (what & TowardsGuest) != 0,
                    Packets: BinaryPrimitives.ReadInt64LittleEndian(value),
                    Bytes: BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]),
                    Streams: BinaryPrimitives.ReadInt64LittleEndian(value[(2 * sizeof(long))..])
                ),
            ]
            : [];
    }

    private void TryAttach(int index, string link, bool isUplink)
    {
        string side =
            isUplink ? "network"
            : InterfaceCalls.IsVeth(link) ? "namespace"
            : "tap";
        try
        {
            _attached[index] = (link, [.. s_hooks.Select(hook => Attach(side, index, hook))]);
        }
        catch (Win32Exception error) when (IsOfGoneLink(error)) { }
    }

    private static bool Restore(BpfAttachment attachment)
    {
        try
        {
            return attachment.Restore();
        }
        catch (Win32Exception error) when (IsOfGoneLink(error))
        {
            return false;
        }
    }

    // A link goes with its guest.
    private static bool IsOfGoneLink(Win32Exception error)
    {
        return error.NativeErrorCode == ENODEV;
    }

    private BpfAttachment Attach(string side, int index, BpfHook hook)
    {
        BpfProgram program = _programs.Program((hook == BpfHook.Egress ? "leave_" : "arrive_") + side);
        return BpfAttachment.Attach(program, index, hook, _byFilters);
    }

    private void Forget(int index)
    {
        _attached.Remove(index);
        _streams.End(index);
        ForgetUsage((link, _) => link == index);
    }

    private void ForgetUsage(Func<int, uint, bool> which)
    {
        List<byte[]> counters = [];
        _usages.ForEach(
            (key, _) =>
            {
                if (which(BinaryPrimitives.ReadInt32LittleEndian(key), BinaryPrimitives.ReadUInt32BigEndian(key[4..])))
                    counters.Add(key.ToArray());
            }
        );
        counters.ForEach(key => _usages.Delete(key));
    }

    // The next daemon of the same network namespace finds the map by this name.
    private static string NameOfStreams()
    {
        string space = Path.GetFileName(File.ResolveLinkTarget("/proc/thread-self/ns/net", returnFinalTarget: false)!.FullName);
        return $"vm_s_{long.Parse(space["net:[".Length..^1], CultureInfo.InvariantCulture):x}";
    }
}

using System.ComponentModel;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Sockets;
using VersionManager.Kernel.Bpf;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Holding;

/// <summary>Returns held packets to the kernel as if their clients had just sent them. Not thread-safe.</summary>
/// <remarks>A remote client's packet must arrive on its interface again. From a raw socket it would count as the host's own and
/// bypass the operator's firewall.</remarks>
internal sealed class PacketReplay : IDisposable
{
    private const int Loopback = 1,
        EthernetHeader = 14,
        EthernetAddresses = 12;

    private readonly RawSockets _local = new(mark: 0);
    private readonly BpfObject? _program;
    private readonly Func<FlowCache?> _cache;

    /// <summary>Loads the BPF program. Without it, only the packets of local clients are replayed.</summary>
    public PacketReplay(RouterLog log, Func<FlowCache?> cache)
    {
        _cache = cache;
        try
        {
            using Stream file = typeof(PacketReplay).Assembly.GetManifestResourceStream("replay.bpf.o")!;
            _program = new BpfObject(file);
        }
        catch (Win32Exception error)
        {
            log.NoReplay(error.Message);
        }
    }

    /// <summary>Replays a packet; false if the kernel refuses it.</summary>
    public bool TrySend(HeldPacket held) =>
        WasRetransmitted(held.Logged.Interface, held.Packet.Flow)
        || (held.Logged.Interface == Loopback ? TrySendLocal(held) : TrySendRemote(held));

    /// <inheritdoc/>
    public void Dispose()
    {
        _local.Dispose();
        _program?.Dispose();
    }

    // The client's own retransmission has reached the guest. A second SYN would take a slot of the backlog, and if the first was
    // answered with a SYN cookie, it would get another sequence number and reset the connection.
    private bool WasRetransmitted(int link, ClientFlow flow) =>
        flow.Protocol == TransportProtocol.Tcp
        && (
            _cache()?.Carries(link, flow.From, flow.To) == true
            || (ConntrackEntry.Lookup(flow.Protocol, flow.From, flow.To) is { } entry && !entry.Reply.From.Equals(flow.To))
        );

    private bool TrySendLocal(HeldPacket held)
    {
        ClientFlow flow = held.Packet.Flow;
        // An untranslated entry would send this packet and every retransmission to the host again.
        if (
            held.Logged.IsAtInput
            && ConntrackEntry.Lookup(flow.Protocol, flow.From, flow.To) is { } entry
            && entry.Reply.From.Equals(flow.To)
        )
            entry.Delete();
        return held.Packet.ToWire().All(packet => _local.TrySend(packet, flow.To.Address));
    }

    private bool TrySendRemote(HeldPacket held)
    {
        if (_program is null)
            return false;
        // The kernel strips the Ethernet header again for an interface that has none, such as WireGuard's.
        byte[] link = held.Logged.LinkHeader.Length >= EthernetHeader ? held.Logged.LinkHeader : new byte[EthernetHeader];
        byte[] etherType = held.Packet.IsIp4 ? [0x08, 0x00] : [0x86, 0xdd];
        _program.Set("interface", held.Logged.Interface);
        BpfProgram replay = _program.Program("replay");
        return held.Packet.ToWire().All(packet => replay.TryRun([.. link.AsSpan(0, EthernetAddresses), .. etherType, .. packet]));
    }
}

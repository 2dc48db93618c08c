using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Events;

namespace VersionManager.DataPath.Routing.Udp;

/// <summary>Holds datagrams to and from unknown hosts, until it is known whether these are nodes.</summary>
internal sealed class PeerHold(RouterContext context, EventLoop events)
{
    // Of unknown senders: most may be forged.
    private const int MaximalSendersASecond = 64,
        MaximalBytesOfASender = 128 << 10;

    // And whether a guest wants to know.
    private readonly Dictionary<uint, bool> _asked = [];
    private readonly Dictionary<uint, HeldDatagrams> _held = [];
    private long _second;
    private int _senders;

    /// <summary>Whether datagrams to or from a host are held: the next one must not overtake them.</summary>
    public bool IsHolding(uint address) => _held.Count > 0 && _held.ContainsKey(address);

    /// <summary>Holds a guest's datagram until its destination is known.</summary>
    public void Hold(uint guest, uint address, int length, Action deliver)
    {
        if (!_held.TryGetValue(address, out HeldDatagrams? held))
            _held.Add(address, held = new HeldDatagrams(context.Held));
        // All shadows together get one host's share of the budget.
        if (!held.TryAdd(context.Table.GuestAt(guest) is { IsShadow: true } ? 0 : guest, length, deliver))
            context.Usage.Dropped(DropReason.HoldFull);
        Ask(address);
    }

    /// <summary>Whether a datagram of an unknown sender may be held: only so many senders are asked in a second. A node that is
    /// not among them proves itself when its daemon connects.</summary>
    public bool MayHoldOf(uint sender)
    {
        if (_asked.ContainsKey(sender))
            return true;
        if (events.Now - _second >= 1000)
            (_second, _senders) = (events.Now, 0);
        return _senders < MaximalSendersASecond;
    }

    /// <summary>Holds a datagram of an unknown sender until that is known.</summary>
    public void HoldOf(uint sender, int length, Action deliver)
    {
        if (!_held.TryGetValue(sender, out HeldDatagrams? held))
            _held.Add(sender, held = new HeldDatagrams(context.Held, MaximalBytesOfASender));
        if (!held.TryAdd(sender, length, deliver))
            context.Usage.Dropped(DropReason.HoldFull);
        if (_asked.ContainsKey(sender))
            return;
        _senders++;
        Ask(sender, isWanted: false);
    }

    /// <summary>Asks a host that a guest sends to whether it is a node.</summary>
    public void Ask(uint address) => Ask(address, isWanted: true);

    /// <summary>Drops everything.</summary>
    public void Clear() => _held.Clear();

    private void Ask(uint address, bool isWanted)
    {
        if (_asked.TryGetValue(address, out bool wasWanted) && (wasWanted || !isWanted))
            return;
        _asked[address] = isWanted;
        context.Inquiries.Ask(address, isWanted, () => events.Post(() => Told(address)));
    }

    private void Told(uint address)
    {
        _asked.Remove(address);
        if (_held.Remove(address, out HeldDatagrams? held))
            held.Deliver();
    }
}

using System.Collections.Frozen;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Rules;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Holding;

/// <summary>Keeps the packets that <see cref="HoldScript"/> drops, and replays them when their port is resumed.</summary>
internal sealed class WaitingClients : IDisposable
{
    // Packets per millisecond. All at once would overflow the application's listen backlog.
    private const int Burst = 32;
    private const int MaximalLatePackets = 256,
        MaximalLateFlows = 16384;

    private readonly RouterContext _context;
    private readonly Lock _gate = new();
    private readonly HeldPackets _held;
    private readonly Dictionary<ClientFlow, int> _late = [];
    private readonly LoggedPackets _logged;
    private readonly PacketReplay _replay;
    private readonly AutoResetEvent _wake = new(initialState: false);
    private readonly Thread _replaying;
    private IReadOnlySet<ManagedPort> _paused = FrozenSet<ManagedPort>.Empty;
    private volatile bool _disposed;

    /// <summary>Starts to receive packets.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel cannot log packets.</exception>
    public WaitingClients(RouterContext context, Func<FlowCache?> cache)
    {
        _context = context;
        _held = new HeldPackets(context.Options.Time);
        _logged = new LoggedPackets(HoldScript.LogGroup, Hold, context.Log.Defect);
        _replay = new PacketReplay(context.Log, cache);
        _replaying = new Thread(ReplayReleased) { Name = "vmproxy-replay", IsBackground = true };
        _replaying.Start();
    }

    /// <summary>Holds the clients of these ports, and releases all others.</summary>
    public void SetPaused(IReadOnlySet<ManagedPort> paused)
    {
        lock (_gate)
        {
            if (!_paused.IsSubsetOf(paused))
                _wake.Set();
            _paused = paused;
            _late.Clear();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _logged.Dispose();
        _disposed = true;
        _wake.Set();
        _replaying.Join();
        _wake.Dispose();
        _replay.Dispose();
    }

    private void Hold(LoggedPacket logged)
    {
        if (ClientPacket.Parse(logged.Bytes) is not { } packet)
            return;
        lock (_gate)
        {
            bool isLate = !_paused.Contains(packet.Port);
            if (isLate && IsLooping(packet.Flow))
                _context.Usage.Dropped(DropReason.Unreachable);
            else if (!_held.TryAdd(new HeldPacket(packet, logged, _context.Options.Time.GetTimestamp())))
                _context.Usage.Dropped(DropReason.HoldFull);
            else if (isLate)
                _wake.Set();
        }
    }

    // A packet to an open port was dropped just before the release. But while rules are damaged, each replay comes back.
    private bool IsLooping(ClientFlow flow)
    {
        int count = _late.GetValueOrDefault(flow);
        if (count == MaximalLatePackets || _late.Count == MaximalLateFlows)
            return true;
        _late[flow] = count + 1;
        return false;
    }

    private void ReplayReleased()
    {
        while (_wake.WaitOne() && !_disposed)
        {
            List<HeldPacket> released;
            lock (_gate)
                released = _held.TakeExcept(_paused);
            foreach (HeldPacket[] burst in released.Chunk(Burst).TakeWhile(_ => !_disposed))
            {
                Array.ForEach(burst, Replay);
                Thread.Sleep(1);
            }
        }
    }

    private void Replay(HeldPacket held)
    {
        try
        {
            if (!_replay.TrySend(held))
                _context.Usage.Dropped(DropReason.SendFailed);
        }
        catch (Exception error) when (error is IOException or System.ComponentModel.Win32Exception)
        {
            _context.Log.Defect(error);
        }
    }
}

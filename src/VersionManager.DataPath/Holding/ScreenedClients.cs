using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Rules;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Holding;

/// <summary>Replays the packets that the host's input rules have accepted (<see cref="ScreenScript"/>).</summary>
internal sealed class ScreenedClients : IDisposable
{
    private readonly RouterContext _context;
    private readonly PacketReplay _replay;
    private readonly LoggedPackets _logged;

    /// <summary>Starts to receive packets.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel cannot log packets.</exception>
    public ScreenedClients(RouterContext context, Func<FlowCache?> cache)
    {
        _context = context;
        _replay = new PacketReplay(context.Log, cache);
        _logged = new LoggedPackets(ScreenScript.LogGroup, Replay, context.Log.Defect);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _logged.Dispose();
        _replay.Dispose();
    }

    private void Replay(LoggedPacket logged)
    {
        if (ClientPacket.Parse(logged.Bytes) is { } packet && !_replay.TrySend(new HeldPacket(packet, logged, Arrived: 0)))
            _context.Usage.Dropped(DropReason.SendFailed);
    }
}

using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Udp;

/// <summary>
/// The programs of peers' hosts to which guests' datagrams go without a header. Anybody can forge a datagram that says so: the
/// peer itself is asked, on a stream.
/// </summary>
internal sealed class PeerPrograms(RouterContext context)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5),
        ResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(uint Peer, string Application, ushort Port), Answer> _answers = new();

    /// <summary>Whether a program of the peer's host is what the guest means by the port. Cheap: every datagram asks.</summary>
    public bool Has(uint peer, RouteGuest guest, ushort port)
    {
        if (_answers.IsEmpty || !_answers.TryGetValue((peer, guest.Application, port), out Answer? known) || !known.IsThere)
            return false;
        // The peer may have a version by now. Until it says so, datagrams go on.
        Ask(peer, guest, port);
        return !guest.IsInactiveMember;
    }

    /// <summary>Asks the peer, unless it was asked lately. Only ports of the guest's application are asked for: forged datagrams
    /// name any.</summary>
    public void Ask(uint peer, RouteGuest guest, ushort port)
    {
        if (context.Table.OwnerOf(TransportProtocol.Udp, port)?.Name != guest.Application)
            return;
        (uint, string, ushort) key = (peer, guest.Application, port);
        TimeProvider time = context.Options.Time;
        _answers.TryGetValue(key, out Answer? known);
        if (known is not null && time.GetElapsedTime(known.Asked) < Lifetime)
            return;
        _answers[key] = new Answer(time.GetTimestamp(), known?.IsThere == true);
        context.Background.Run(
            async cancellation =>
            {
                bool isThere = await AskAsync(peer, guest, port, cancellation);
                _answers[key] = new Answer(time.GetTimestamp(), isThere);
            },
            context.Log.Defect
        );
    }

    private async Task<bool> AskAsync(uint peer, RouteGuest guest, ushort port, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(ResponseTimeout);
        try
        {
            ManagedPort wanted = new(TransportProtocol.Udp, port);
            await context.HostPrograms.AskAsync(Ipv4.ToAddress(peer), guest, wanted, late.Token);
            context.Announcer.ReachedHostProgram(peer, guest);
            return true;
        }
        catch (Exception error) when (error is PeerConnectException or OperationCanceledException)
        {
            return false;
        }
    }

    private sealed record Answer(long Asked, bool IsThere);
}

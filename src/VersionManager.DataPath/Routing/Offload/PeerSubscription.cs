using System.Collections.Immutable;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>
/// What is agreed on flows to a peer: takes its offers from a session, and makes the kernel send flows by them as long as the
/// session lasts. As long as flows go to the peer, it opens a session where there is none.
/// </summary>
internal sealed class PeerSubscription(IOffload sessions, SessionRules kernel, RouterContext context, OffloadLog log, uint peer)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));
    private static readonly TimeSpan DeclinedRetry = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private Agreement _agreement = Agreement.None(PathReason.Agreeing);
    private OffloadSession? _session;
    private ImmutableArray<VersionOffer> _offers = [];

    // The offers by which the peer's kernel takes flows; default until it has confirmed any.
    private ImmutableArray<VersionOffer> _confirmed;

    // The protocols over which the peer's version ports are unreachable; null until they have been probed.
    private TransportProtocol[]? _blocked;
    private long _number = -1;
    private bool _opened;
    private long _wanted;

    /// <summary>The peer.</summary>
    public uint Peer => peer;

    /// <summary>The state of the agreement.</summary>
    public Agreement Agreement => Volatile.Read(ref _agreement);

    /// <summary>Whether <see cref="KeepAsync"/> runs. Set by <see cref="OffloadSessions"/>, under its lock.</summary>
    public bool IsKept { get; set; }

    /// <summary>Whether a session brings the peer's offers.</summary>
    public bool HasSession => Volatile.Read(ref _session) is not null;

    // About one probe per second in a large fleet.
    private TimeSpan ProbeInterval => TimeSpan.FromSeconds(Math.Clamp(context.Peers.Nodes().Count, 10, 60));

    /// <summary>Whether the peer's last offers include an application, even if their session has ended.</summary>
    public bool HasOffered(string application) => _offers.Any(offer => offer.Application == application);

    /// <summary>Records that a flow goes to the peer.</summary>
    public void Wanted(long now) => Volatile.Write(ref _wanted, now);

    /// <summary>Takes the peer's offers from a session from now on; false where another one brings them.</summary>
    public bool TryJoin(OffloadSession session) => Interlocked.CompareExchange(ref _session, session, null) is null;

    /// <summary>The session has ended: new flows go through the daemon again.</summary>
    public async Task LeaveAsync(Exception why)
    {
        bool opened = _opened;
        (_opened, _number, _confirmed, _blocked) = (false, -1, default, null);
        Volatile.Write(ref _agreement, Agreement.None(PathReason.PeerDown));
        Volatile.Write(ref _session, null);
        if (opened)
            await kernel.LostAsync(peer, why);
        else
            log.NotAgreed(Ipv4.ToAddress(peer), why.Message);
    }

    /// <summary>Has a session as long as flows go to the peer.</summary>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        TimeSpan retry = Backoff.First;
        while (
            !cancellation.IsCancellationRequested && Environment.TickCount64 - Volatile.Read(ref _wanted) < Idle.TotalMilliseconds
        )
        {
            if (Volatile.Read(ref _session) is { } session)
            {
                await session.Ended.WaitAsync(cancellation);
                retry = Backoff.First;
            }
            else
            {
                retry = await TryAsync(retry, cancellation);
            }
            await Task.Delay(retry, context.Options.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            retry = Backoff.Next(retry);
        }
    }

    /// <summary>Has tracking forget what contradicts the peer's new offers. Withdrawn offers end at once; new ones count only
    /// when the peer's kernel takes their flows.</summary>
    public async Task OfferedAsync(OffloadMessage message, CancellationToken cancellation)
    {
        _number = message.Number;
        _offers = [.. (message.Offers ?? []).Where(IsValid)];
        if (!_confirmed.IsDefault && _confirmed.Except(_offers).Any())
        {
            Update(() => _confirmed = [.. _confirmed.Intersect(_offers)]);
            await kernel.RefreshAsync([], cancellation);
        }

        await kernel.ForgetContradictionsAsync(peer, _offers, cancellation);
    }

    /// <summary>The peer's kernel takes flows by the offers of that number.</summary>
    public async Task OpenedAsync(OffloadMessage message, CancellationToken cancellation)
    {
        if (message.Number != _number)
            return;
        Update(() => _confirmed = _offers);
        await ApplyAsync(cancellation);
    }

    /// <summary>Probes the peer's version ports until it is cancelled. Offers are used only while their ports are
    /// reachable.</summary>
    public async Task ProbeAsync(int port, CancellationToken cancellation)
    {
        var probe = new PortProbe(context, new IPEndPoint(Ipv4.ToAddress(peer), port));
        while (true)
        {
            if (await probe.FindBlockedAsync(cancellation) is { } blocked && _blocked?.SequenceEqual(blocked) != true)
            {
                Update(() => _blocked = blocked);
                await ApplyAsync(cancellation);
                // Tracked UDP flows would keep going to a blocked port.
                await kernel.ForgetContradictionsAsync(
                    peer,
                    [.. _offers.Where(offer => !blocked.Contains(offer.Protocol))],
                    cancellation
                );
            }
            await Task.Delay(_blocked is null ? Backoff.First : ProbeInterval, context.Options.Time, cancellation);
        }
    }

    /// <summary>Derives the agreement after a change. The session's messages and the probe change it concurrently.</summary>
    private void Update(Action change)
    {
        lock (_lock)
        {
            change();
            Agreement next = Agreement.None(PathReason.Agreeing);
            if (!_confirmed.IsDefault && _blocked is { } blocked)
            {
                ILookup<bool, VersionOffer> isBlocked = _confirmed.ToLookup(offer => blocked.Contains(offer.Protocol));
                next = new Agreement(PathReason.Offloaded, [.. isBlocked[false]]) { Blocked = [.. isBlocked[true]] };
            }
            Volatile.Write(ref _agreement, next);
        }
    }

    private async Task ApplyAsync(CancellationToken cancellation)
    {
        if (Agreement is not { Reason: PathReason.Offloaded } agreement)
            return;
        _opened = true;
        await kernel.OpenedAsync(peer, agreement, cancellation);
    }

    /// <summary>Opens a session and has it to its end.</summary>
    /// <returns>When to try again.</returns>
    private async Task<TimeSpan> TryAsync(TimeSpan retry, CancellationToken cancellation)
    {
        try
        {
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            late.CancelAfter(ConnectTimeout);
            PeerStream stream = await context.Connector.ConnectAsync(
                Ipv4.ToAddress(peer),
                IOffload.Purpose,
                null,
                null,
                late.Token
            );
            context.Peers.Spoke(peer);
            using (stream)
                await sessions.ServeAsync(stream, peer, isOpener: true, cancellation);
            return Backoff.First;
        }
        catch (PeerConnectException error) when (error.Status is not StreamStatus.None)
        {
            NotAgreed(PathReason.PeerDeclines, error);
            return DeclinedRetry;
        }
        catch (Exception error) when (error is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            NotAgreed(PathReason.PeerDown, error);
            return retry;
        }
    }

    private void NotAgreed(PathReason reason, Exception why)
    {
        if (!HasSession)
            Volatile.Write(ref _agreement, Agreement.None(reason));
        log.NotAgreed(Ipv4.ToAddress(peer), why.Message);
    }

    private static bool IsValid(VersionOffer offer) =>
        offer is { Application: not null, Version: not null }
        && VersionCode.Fits(offer.Version)
        && Enum.IsDefined(offer.Protocol)
        && offer.Port is > 0 and <= 65535
        && offer.At is > 0 and <= 65535;
}

using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Ip6;

/// <summary>
/// Guests' flows over IPv6. The kernel carries them all by the rules of <see cref="Ip6RuleScript"/>; here is what those need to
/// know of other hosts: which are nodes, and which of these know this one.
/// </summary>
/// <param name="context">The objects that the loops share.</param>
/// <param name="rules">The rules.</param>
/// <param name="past">What carries most packets past the rules; null where nothing does.</param>
/// <param name="host">The host's IPv6 address.</param>
internal sealed class Ip6Flows(RouterContext context, Ip6Rules rules, Func<LabelledFlows?> past, IPAddress host)
    : IIp6Flows,
        IDisposable
{
    private const int MaximalAsked = 4096;
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3),
        NodeLifetime = TimeSpan.FromMinutes(10),
        // Asked again each minute, as long as guests send there.
        UnmanagedLifetime = TimeSpan.FromMinutes(10),
        ClosedLifetime = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<IPAddress, bool> _asked = new();
    private readonly ConcurrentDictionary<IPAddress, long> _openUntil = new();
    private readonly ConcurrentDictionary<uint, bool> _closed = new();
    private LoggedPackets? _logged;
    private FirstPackets? _first;

    /// <inheritdoc/>
    public IPAddress Own => host;

    /// <inheritdoc/>
    public bool TakesFlows => context.Table.Guests.All(guest => guest.HasIp6);

    /// <summary>Begins to hear whom guests send to, in the calling thread's network namespace.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel has no such log.</exception>
    public void Start()
    {
        _first = new FirstPackets();
        _logged = new LoggedPackets(Ip6RuleScript.LogGroup, packet => Sent(packet.Bytes), context.Log.Defect);
    }

    /// <summary>Has the kernel carry flows by a table.</summary>
    public async Task ApplyAsync(RouteTable table, CancellationToken cancellation)
    {
        IReadOnlyList<Ip6Guest> guests = Ip6Guest.Of(table, host);
        await rules.ApplyAsync(guests, [.. table.Ports.Select(port => port.Port)], context.Peers.Ip6.All, cancellation);
        try
        {
            past()?.IsOwn(host);
            past()?.Set(Ports(guests).DistinctBy(entry => entry.Key).ToDictionary());
        }
        catch (Win32Exception error)
        {
            // What the programs do not know meets the rules.
            context.Log.SetsNotUpdated(error);
        }
    }

    /// <summary>Puts back what another program removed or changed of the rules; answers what that was.</summary>
    public async Task<IEnumerable<string>> RepairAsync(CancellationToken cancellation)
    {
        if (!await rules.RepairAsync(context.Peers.Ip6.All, cancellation))
            return [];
        long now = Environment.TickCount64;
        foreach ((IPAddress open, long until) in _openUntil.Where(entry => entry.Value > now))
            await OpenAsync([open], TimeSpan.FromMilliseconds(until - now), cancellation);
        return [$"the nft table 'ip6 {Ip6RuleScript.Table}'"];
    }

    /// <inheritdoc/>
    public async Task MetAsync(uint peer, IReadOnlyList<IPAddress> addresses, bool takesFlows, CancellationToken cancellation)
    {
        // Two hosts with one address are for the operator to part.
        addresses = [.. addresses.Where(address => !address.Equals(host))];
        IReadOnlyList<IPAddress> before = context.Peers.Ip6.Of(peer);
        if (takesFlows)
            _closed.TryRemove(peer, out _);
        // An earlier daemon may have opened an address in the kernel, and been killed before it saved that address.
        else if (_closed.TryAdd(peer, true))
            await rules.UpdateAsync(string.Concat(before.Union(addresses).Select(NotOpen)), cancellation);
        if (before.SequenceEqual(addresses))
            return;
        IPAddress[] gone = [.. before.Except(addresses)];
        await rules.UpdateAsync(
            string.Concat(gone.Select(address => NotOpen(address) + Ip6RuleScript.Remove(Ip6RuleScript.Nodes, address)))
                + string.Concat(addresses.Select(address => Ip6RuleScript.Add(Ip6RuleScript.Nodes, address))),
            cancellation
        );
        context.Peers.HasIp6(peer, addresses);
    }

    /// <inheritdoc/>
    public async Task OpenAsync(IEnumerable<uint> peers, CancellationToken cancellation)
    {
        (IPAddress Address, uint Node)[] hosts =
        [
            .. from peer in peers
            where !_closed.ContainsKey(peer)
            from address in context.Peers.Ip6.Of(peer)
            where _openUntil.GetValueOrDefault(address) - Environment.TickCount64 < NodeLifetime.TotalMilliseconds / 2
            select (address, peer),
        ];
        await OpenAsync([.. hosts.Select(opened => opened.Address)], NodeLifetime, cancellation);
        foreach ((IPAddress address, uint node) in hosts)
            past()?.Open(address, node, NodeLifetime);
    }

    /// <summary>Forgets a host that is no node any more.</summary>
    public void Forget(uint peer)
    {
        IReadOnlyList<IPAddress> addresses = context.Peers.Ip6.Of(peer);
        context.Peers.Ip6.Forget(peer);
        string changes = string.Concat(
            addresses.Select(address => NotOpen(address) + Ip6RuleScript.Remove(Ip6RuleScript.Nodes, address))
        );
        if (changes.Length > 0)
            context.Background.Run(cancellation => rules.UpdateAsync(changes, cancellation), context.Log.SetsNotUpdated);
    }

    /// <summary>Has connection tracking forget the flows of a guest that left.</summary>
    public void Forget(RouteGuest guest)
    {
        if (guest.HasIp6)
            Conntrack.Forget(PrivateOf(guest));
    }

    /// <summary>Who has flows with each version now, nodes and other hosts alike.</summary>
    public IEnumerable<(RouteGuest Guest, IPAddress Client, int Streams, TimeSpan Idle)> Clients(RouteTable table)
    {
        Dictionary<IPAddress, RouteGuest> guests = table.Guests.Where(guest => guest.HasIp6).ToDictionary(PrivateOf);
        return from flow in guests.Count == 0 ? [] : TrackedIp6Flow.Read()
            where guests.ContainsKey(flow.Answerer)
            group flow by (Guest: guests[flow.Answerer], flow.Source) into client
            select (client.Key.Guest, client.Key.Source, client.Count(flow => flow.IsOpenStream), client.Min(flow => flow.Idle));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _logged?.Dispose();
        _first?.Dispose();
        rules.Dispose();
    }

    private IEnumerable<KeyValuePair<LabelledPort, LabelledGuest>> Ports(IReadOnlyList<Ip6Guest> guests)
    {
        foreach (Ip6Guest guest in guests)
        {
            if (InterfaceCalls.Index(context.Options.LinkOf(guest.Slot)) is not { } link)
                continue;
            var entry = new LabelledGuest(link, guest.Label, guest.IsReady);
            foreach (ManagedPort port in guest.Ports)
            {
                yield return KeyValuePair.Create(new LabelledPort(link, 0, port), entry);
                yield return KeyValuePair.Create(new LabelledPort(0, guest.Label, port), entry);
                yield return KeyValuePair.Create(new LabelledPort(0, 0, port), entry);
            }
        }
    }

    private IPAddress PrivateOf(RouteGuest guest) => Ip6PrivateAddress.Of(host, PrivateAddress.SlotOf(guest.PrivateAddress));

    /// <summary>Handles that a guest sends to a managed port of a host: for the first time, or again after a minute.</summary>
    private void Sent(byte[] packet)
    {
        IPAddress to = FirstPackets.DestinationOf(packet);
        if (packet.Length > Ip6RuleScript.HeaderLength)
        {
            _first!.Hold(to, packet);
            // Opened since it was dropped.
            if (_openUntil.GetValueOrDefault(to) > Environment.TickCount64)
                _first.Release(to);
        }
        if (_asked.Count < MaximalAsked && _asked.TryAdd(to, true))
            context.Background.Run(
                async cancellation =>
                {
                    try
                    {
                        await FindOutAsync(to, cancellation);
                    }
                    finally
                    {
                        _asked.TryRemove(to, out _);
                    }
                },
                context.Log.Defect
            );
    }

    private async Task FindOutAsync(IPAddress to, CancellationToken cancellation)
    {
        if (context.Peers.Ip6.NodeAt(to) is { } known)
        {
            context.Offload?.Wanted(known, Environment.TickCount64);
            if (_closed.ContainsKey(known))
                await CloseAsync(to, cancellation);
            return;
        }

        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(ResponseTimeout);
        try
        {
            if (await Ip6Identity.AskAsync(to, context.Options.OverlayPort, late.Token) is var (node, takesFlows))
                await MeetAsync(to, node, takesFlows, cancellation);
            else if (context.Options.Unmanaged == UnmanagedPolicy.Allow)
                await OpenAsync([to], UnmanagedLifetime, cancellation);
            else
                await CloseAsync(to, cancellation);
        }
        catch (Exception error)
            when (error is SocketException || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            context.Log.NotFoundOut(to, error.Message);
        }
    }

    /// <summary>Has a node agree with this one, after which each knows the other's addresses.</summary>
    private async Task MeetAsync(IPAddress to, uint node, bool takesFlows, CancellationToken cancellation)
    {
        if (context.Peers.IsNode(node))
            context.Offload?.Wanted(node, Environment.TickCount64);
        else
            context.Inquiries.Ask(node, isWanted: true, told: () => { });
        // Some guest there has no IPv6, or the node is known by another address. It may have announced this one meanwhile.
        if (!takesFlows || (context.Peers.Ip6.Of(node) is { Count: > 0 } known && !known.Contains(to)))
            await CloseAsync(to, cancellation);
    }

    private async Task OpenAsync(IReadOnlyCollection<IPAddress> hosts, TimeSpan lifetime, CancellationToken cancellation)
    {
        if (hosts.Count == 0)
            return;
        await rules.UpdateAsync(
            string.Concat(hosts.Select(host => Ip6RuleScript.Renew(Ip6RuleScript.Open, host, lifetime))),
            cancellation
        );
        long now = Environment.TickCount64;
        foreach (IPAddress old in _openUntil.Where(entry => entry.Value < now).Select(entry => entry.Key))
            _openUntil.TryRemove(old, out _);
        foreach (IPAddress host in hosts)
        {
            _openUntil[host] = now + (long)lifetime.TotalMilliseconds;
            _first?.Release(host);
        }
    }

    /// <summary>Has guests open no flow to an address any more; returns the change of the rules.</summary>
    private string NotOpen(IPAddress address)
    {
        _openUntil.TryRemove(address, out _);
        past()?.Forget(address);
        return Ip6RuleScript.Remove(Ip6RuleScript.Open, address);
    }

    private Task CloseAsync(IPAddress to, CancellationToken cancellation)
    {
        _first?.Forget(to);
        return rules.UpdateAsync(Ip6RuleScript.Renew(Ip6RuleScript.Closed, to, ClosedLifetime), cancellation);
    }
}

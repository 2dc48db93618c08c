using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// The rules for IPv6 that go by flow labels. Between guests of two nodes neither ports are translated nor flows tracked: each
/// packet says its version. So guests of two versions may send from the same port to the same one at the same moment.
/// </summary>
/// <param name="host">The host's address.</param>
/// <param name="guests">The guests that have IPv6.</param>
/// <param name="registered">All managed ports.</param>
internal sealed class Ip6LabelScript(IPAddress host, IReadOnlyList<Ip6Guest> guests, IReadOnlyList<ManagedPort> registered)
{
    private const TransportProtocol Tcp = TransportProtocol.Tcp,
        Udp = TransportProtocol.Udp;
    private const string Errors = Ip6Errors.Match,
        LabelAtFault = $"{Ip6Errors.Head} & 0xfffff ==",
        AnswersClient = "ip6 daddr . udp dport . udp sport @plain",
        // A connection in the set 'accepted', by a packet of either direction.
        Request = "ip6 daddr . tcp dport . ip6 saddr . tcp sport",
        Response = "ip6 saddr . tcp sport . ip6 daddr . tcp dport";

    private static readonly string Ordinary = RuleText.Of(FlowLabel.FirstOrdinary);

    /// <summary>For what guests send to nodes, before it is tracked.</summary>
    public string ToNode =>
        Lines([
            $"{AnswersClient} accept",
            .. from guest in guests
            from ports in guest.To().Concat(guest.From(Udp))
            select $"ip6 saddr {guest.Address} {ports} {SetLabel(guest.Label)} notrack accept",
            // A response on a connection has the label of the request. Linux 7.3 reflects it only in the handshake.
            .. from guest in guests
            select $"ip6 saddr {guest.Address} {Response} @accepted {SetLabel(guest.Label)} notrack accept",
            .. from guest in guests
            from ports in guest.From(Tcp)
            select $"ip6 saddr {guest.Address} {ports} ip6 flowlabel {guest.Label} notrack accept",
            .. from guest in guests select $"ip6 saddr {guest.Address} {Errors} {LabelAtFault} {guest.Label} notrack accept",
            // To another application's port, as a client. A guest's kernel may choose any label.
            $"ip6 flowlabel < {Ordinary} {SetLabel(FlowLabel.FirstOrdinary)}",
        ]);

    /// <summary>For TCP responses to nodes that <see cref="ToNode"/> did not recognize, as after a long silence or a firewall
    /// flush. Connections with clients are translated, so every other one is with a guest of the same version.</summary>
    public string ToNodeTracked =>
        Lines([
            "ct status snat,dnat accept",
            "tcp flags & (syn | ack) == syn accept",
            .. from guest in guests
            from ports in guest.From(Tcp)
            select $"ip6 saddr {guest.Address} {ports} {SetLabel(guest.Label)} meta mark set {PacketMarks.Labelled} accept",
        ]);

    /// <summary>For what is forwarded to guests: remembers the connections of other nodes' guests, until a client reuses their
    /// ports.</summary>
    public string ToGuest =>
        Lines([
            .. from ports in RuleText.Match("dport", registered, Tcp)
            select $"ct state untracked {ports} update @accepted {{ {Request} }}",
            $"ct state new delete @accepted {{ {Request} }}",
        ]);

    /// <summary>For what guests send to nodes, as it leaves: drops what <see cref="ToNode"/> failed to label.</summary>
    public string Verify =>
        Lines([
            $"meta mark {PacketMarks.Labelled} ip6 saddr set {host} accept",
            "ct direction reply accept",
            .. from guest in guests from ports in guest.To() select DropUnlabelled(guest, ports),
            $"{AnswersClient} accept",
            .. from guest in guests from ports in guest.From(Udp) select DropUnlabelled(guest, ports),
            $"ct state != untracked ip6 flowlabel < {Ordinary} {UnversionedPackets.Drop}",
        ]);

    /// <summary>For what nodes send to the host's address, before it is tracked.</summary>
    public string FromNode =>
        Lines([
            // Until a version is ready, streams to it are tried again.
            .. from guest in guests
            where !guest.IsReady
            from ports in guest.To(Tcp)
            select $"ip6 flowlabel {guest.Label} {ports} tcp flags & (syn | ack) == syn drop",
            .. from guest in guests
            from ports in guest.To().Concat(guest.From())
            select $"ip6 flowlabel {guest.Label} {ports} ip6 daddr set {guest.Address} notrack accept",
            // Of a version that does not run here, or has no IPv6.
            .. from ports in RuleText.Match("dport", registered) select $"ip6 flowlabel < {Ordinary} {ports} drop",
            .. from ports in RuleText.Match("dport", registered, Udp)
            select $"{ports} update @plain {{ ip6 saddr . udp sport . udp dport }}",
        ]);

    /// <summary>For errors, which quote the packet that they are about. They may come from any host on its way.</summary>
    public string AboutGuests =>
        Lines([
            .. from guest in guests select $"{Errors} {LabelAtFault} {guest.Label} ip6 daddr set {guest.Address} notrack accept",
        ]);

    /// <summary>For untracked packets of guests that leave the host.</summary>
    public string Leave =>
        Lines([
            .. from guest in guests
            let own = $"{Ip6Errors.Destination} {Ip6Errors.Text(guest.Address)}"
            select $"{Errors} {own} {Ip6Errors.Destination} set {Ip6Errors.Text(host)}",
            $"ip6 saddr set {host}",
        ]);

    /// <summary>The statement that sets a packet's flow label and preserves its IP version and traffic class.</summary>
    /// <remarks><c>ip6 flowlabel set</c> writes 3 bytes at offset 1. Linux 7.3 loads such a rule, but abandons it for each
    /// packet. Writing the whole first word works on old and new kernels.</remarks>
    public static string SetLabel(int label) => $"@nh,0,32 set @nh,0,32 & 0xfff00000 | {RuleText.Of(label)}";

    private static string DropUnlabelled(Ip6Guest guest, string ports) =>
        $"ip6 saddr {guest.Address} {ports} ip6 flowlabel != {guest.Label} {UnversionedPackets.Drop}";

    private static string Lines(IEnumerable<string> rules) => string.Join('\n', rules);
}

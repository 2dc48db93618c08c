using System.Collections.Immutable;
using VersionManager.DataPath.Routes;
using VersionManager.Storage;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>What this node tells its peers: the version ports that it offers, and its heartbeat.</summary>
internal sealed class OwnOffers(RouterContext context, OffloadLog log)
{
    private readonly VersionPorts _ports = new(
        context.Options.VersionPortStore,
        context.Options.VersionPorts.First,
        context.Options.VersionPorts.Last,
        context.Options.Time
    );
    private readonly ChangeFeed<OffloadMessage> _beat = new(OffloadBeat.Of(RouteTable.Empty), context.Options.Time);
    private IReadOnlyList<VersionPort> _assigned = [];
    private bool? _takesIp6;

    /// <summary>The offers. There is none before the first table: an empty one would tell peers that nothing runs here.</summary>
    public ChangeFeed<ImmutableArray<VersionOffer>> Feed { get; } = new(default, context.Options.Time);

    /// <inheritdoc cref="VersionPorts.All"/>
    public ImmutableArray<VersionPort> AllPorts => _ports.All;

    /// <summary>Assigns version ports to a table's guests, and returns those that will be offered.</summary>
    public IReadOnlyList<VersionPort> Assign(RouteTable table)
    {
        try
        {
            _assigned = OffloadTable.Offered(table, _ports.Assign(OffloadTable.Wanted(table)));
        }
#pragma warning disable CA1031 // Without ports nothing is offered, and all flows stay in userspace.
        catch (Exception error)
#pragma warning restore CA1031
        {
            log.PortsNotGiven(error);
            _assigned = [];
        }

        return _assigned;
    }

    /// <summary>Offers the assigned ports, once the kernel has them.</summary>
    public void Publish(RouteTable table)
    {
        OffloadMessage beat = OffloadBeat.Of(table);
        if (!beat.SaysTheSameAs(_beat.Value))
            _beat.Publish(beat);
        ImmutableArray<VersionOffer> offers =
        [
            .. _assigned.Select(p => new VersionOffer(p.Application, p.Version, p.Protocol, p.Port, p.At)),
        ];
        bool? takesIp6 = context.Ip6?.TakesFlows;
        if (Feed.Value.IsDefault || !offers.SequenceEqual(Feed.Value) || takesIp6 != _takesIp6)
            Feed.Publish(offers);
        _takesIp6 = takesIp6;
    }

    /// <summary>The message that makes these offers.</summary>
    public OffloadMessage MessageOf(long number, ImmutableArray<VersionOffer> offers) =>
        new(
            OffloadMessageKind.Offers,
            number,
            offers,
            Addresses: context.Ip6 is { } ip6 ? [ip6.Own.ToString()] : null,
            TakesIp6: context.Ip6?.TakesFlows
        );

    /// <summary>Sends heartbeats, with the maximal versions of this node.</summary>
    public async Task BeatAsync(OffloadStream messages, CancellationToken cancellation)
    {
        long sent = -1;
        while (true)
        {
            (OffloadMessage beat, sent) = await _beat.WaitAsync(sent, OffloadStream.BeatInterval, cancellation);
            await messages.SendAsync(beat, cancellation);
        }
    }
}

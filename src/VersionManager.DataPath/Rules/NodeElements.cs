using System.Collections.Frozen;
using System.Net;

namespace VersionManager.DataPath.Rules;

/// <summary>What the sets of the node's table that follow the route table shall hold.</summary>
/// <param name="Managed">The guests' managed ports.</param>
/// <param name="Registered">The same ports without the guests.</param>
/// <param name="Defaults">Who gets what arrives without a version header.</param>
/// <param name="Predecessors">The guests that may reach the version that they migrate from.</param>
internal sealed record NodeElements(
    IReadOnlySet<GuestPort> Managed,
    IReadOnlySet<RulePort> Registered,
    IReadOnlySet<DefaultGuest> Defaults,
    IReadOnlySet<GuestPredecessor> Predecessors
)
{
    /// <summary>The managed ports of default versions. What those send from there to hosts without a daemon keeps its source
    /// port, at which such hosts know the application.</summary>
    public IReadOnlySet<GuestPort> Serving { get; } =
        Defaults.Select(served => new GuestPort(served.Guest, served.Port)).ToHashSet();

    /// <summary>The nodes known when the table is put up; traffic adds to them later.</summary>
    public IReadOnlyCollection<IPAddress> Nodes { get; init; } = [];

    /// <summary>The managed ports that programs of the host hold at other addresses than the node's.</summary>
    public IReadOnlySet<HeldPort> Held { get; init; } = FrozenSet<HeldPort>.Empty;

    /// <summary>The ports of applications that hold their clients.</summary>
    public IReadOnlySet<RulePort> Holding { get; init; } = FrozenSet<RulePort>.Empty;

    /// <summary>The guests of those applications, except the default versions.</summary>
    public IReadOnlySet<RuleAddress> Fenced { get; init; } = FrozenSet<RuleAddress>.Empty;

    /// <summary>The guests with <c>loopbackClients</c>.</summary>
    public IReadOnlySet<RuleAddress> Loopback { get; init; } = FrozenSet<RuleAddress>.Empty;

    /// <summary>The ports at which the host accepts clients for a guest.</summary>
    public IReadOnlySet<RulePort> Accepted { get; init; } = FrozenSet<RulePort>.Empty;

    /// <summary>The other ports whose clients meet the host's input rules.</summary>
    public IReadOnlySet<RulePort> Screened { get; init; } = FrozenSet<RulePort>.Empty;

    /// <summary>The protocols whose clients meet them at a guest's ephemeral ports.</summary>
    public IReadOnlySet<RuleProtocol> ScreenedEphemeral { get; init; } = FrozenSet<RuleProtocol>.Empty;

    /// <summary>The guests whose connections to the accepted ports are forwarded all the same.</summary>
    public IReadOnlySet<RuleAddress> Forwarded { get; init; } = FrozenSet<RuleAddress>.Empty;

    /// <summary>The rules of <see cref="CanaryScript.Chain"/>.</summary>
    public string Canaries { get; init; } = "";

    /// <summary>What the kernel carries by itself.</summary>
    public OffloadElements Offload { get; init; } = OffloadElements.None;

    /// <summary>The ports at which guests get what arrives for the host, so that nothing for them ever reaches the host
    /// itself.</summary>
    public IReadOnlySet<RulePort> Served =>
        Defaults
            .Select(served => new RulePort(served.Port))
            .Concat(Offload.Inward.Select(port => new RulePort(port.At)))
            .Concat(Holding)
            .Except(Accepted)
            .ToHashSet();

    /// <summary>The sets and maps whose elements only the daemon changes, in the order in which they are changed: the maps that
    /// decide where flows go come first.</summary>
    public IReadOnlyList<RuleSet> Sets() =>
        [
            new RuleSet<HeldPort>("held", Held),
            new RuleSet<RulePort>("accepted", Accepted),
            new RuleSet<RulePort>("screened", Screened),
            new RuleSet<RuleProtocol>("screened_ephemeral", ScreenedEphemeral),
            new RuleSet<RuleAddress>("forwarded", Forwarded),
            new RuleSet<DefaultGuest>("defaults", Defaults),
            new RuleSet<GuestPredecessor>("predecessors", Predecessors),
            new RuleSet<RuleAddress>("fenced", Fenced),
            new RuleSet<RuleAddress>("loopback", Loopback),
            new RuleSet<GuestPort>("serving", Serving),
            new RuleSet<RulePort>("holding", Holding),
            new RuleSet<GuestPort>("managed", Managed),
            new RuleSet<RulePort>("registered", Registered),
            new RuleSet<CarriedFlows>("carried", Offload.Carried),
            new RuleSet<OutwardFlows>("outward", Offload.Outward),
            new RuleSet<InwardPort>("inward", Offload.Inward),
            new RuleSet<RulePort>("version_ports", Offload.VersionPorts),
            new RuleSet<CountedFlows>(OffloadRuleScript.Usage, Offload.Usage),
            new RuleSet<CountedFlows>(OffloadRuleScript.Opened, Offload.Usage),
        ];
}

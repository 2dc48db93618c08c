using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>A member's first peer URL, and its IPv4 address if it has one.</summary>
internal sealed record Peer(string Url, string? Address, bool IsLearner = false);

/// <summary>A cluster, the scheme, peer port and address of the member to stop, and the URL of one that is not healthy.</summary>
internal sealed record Quorum(Peer[] Peers, string Scheme, int Port, string Address, string? Unhealthy = null)
{
    public static readonly Rule MixedPeerPorts = Rule.Refusal("All members need the peer port {port}, but one has {url}.");
    public static readonly Rule MixedPeerTls = Rule.Refusal("All peers must use TLS, or none, but one has {url}.");
    public static readonly Rule UnhealthyMember = Rule.Refusal(
        "The member {url} is not healthy, so stopping this one could cost the quorum.",
        "Repair it, or remove it from the cluster."
    );
    public static readonly Rule OtherNodeAddress = Rule.Refusal(
        "No member has this node's address, {address}.",
        "Install the node with the address in this member's peer URL."
    );
    public static readonly Rule TwoMembers = Rule.Warning(
        Harm.None,
        "A cluster of two members has no quorum while one of them restarts."
    );

    public bool IsOwn(Peer peer) => peer.Address == Address || peer.Address is ['1', '2', '7', '.', ..];

    public IEnumerable<Finding> Decide() =>
        Peers.Any(peer => peer.IsLearner) ? [MemberFacts.Learner.Of()]
        : Find(peer => Endpoint.Parse(peer.Url)?.Port != Port) is string port ? [MixedPeerPorts.Of(Port, port)]
        : Find(peer => peer.Url.Split(':')[0] != Scheme) is string scheme ? [MixedPeerTls.Of(scheme)]
        : Find(peer => peer.Address is null) is string name ? [Membership.UnresolvedMember.Of(name)]
        : !Peers.Any(IsOwn) ? [OtherNodeAddress.Of(Address)]
        : Unhealthy is not null ? [UnhealthyMember.Of(Unhealthy)]
        : Peers.Length == 2 ? [TwoMembers.Of()]
        : [];

    private string? Find(Func<Peer, bool> condition) => Peers.FirstOrDefault(condition)?.Url;
}

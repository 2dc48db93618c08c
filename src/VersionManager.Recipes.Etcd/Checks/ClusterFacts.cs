using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>The source's member list.</summary>
internal sealed record MemberFacts(bool HasLearner, string[] PeerUrls, string[] ClientUrls)
{
    public static readonly Rule Learner = Rule.Refusal(
        "The cluster has a learner.",
        "Promote or remove it with 'etcdctl member'."
    );
    public static readonly Rule MemberPeerTls = Rule.Refusal(
        "A member has the peer URL {url}. Both versions must use TLS for peers, or neither."
    );
    public static readonly Rule MemberClientTls = Rule.Refusal(
        "A member serves {url}. Both versions must use TLS for clients, or neither."
    );

    public IEnumerable<Finding> Decide(bool hasPeerTls, bool hasClientTls)
    {
        if (HasLearner)
            yield return Learner.Of();
        if (PeerUrls.FirstOrDefault(url => HasTls(url) != hasPeerTls) is string peer)
            yield return MemberPeerTls.Of(peer);
        if (!hasClientTls && ClientUrls.FirstOrDefault(HasTls) is string client)
            yield return MemberClientTls.Of(client);
    }

    private static bool HasTls(string url) => url.StartsWith("https:", StringComparison.Ordinal);
}

/// <summary>The addresses of the source's members and of the cutover's nodes. Messages show the members' hosts.</summary>
internal sealed record NodeFacts(string[] Members, string Hosts, string[] Nodes, string[] Excluded, bool IsShadow)
{
    public static readonly Rule NodeWithoutMember = Rule.Refusal("The node {node} is not among the etcd members: {members}.");
    public static readonly Rule MemberWithoutShadow = Rule.Refusal(
        "The etcd member {member} has no shadow.",
        "Give -Node all members: {members}."
    );
    public static readonly Rule MemberWithoutNode = Rule.Refusal(
        "The etcd member {member} is not a node of this cutover.",
        "Include its node, or remove the member from the cluster."
    );
    public static readonly Rule NoMajority = Rule.Refusal(
        "Too many members are excluded: {nodes} is not a majority of {members}."
    );

    public IEnumerable<Finding> Decide() =>
        Nodes.Except(Members).FirstOrDefault() is string stranger ? [NodeWithoutMember.Of(stranger, Hosts)]
        : IsShadow && Members.Except(Nodes).FirstOrDefault() is string bare ? [MemberWithoutShadow.Of(bare, Hosts)]
        : Members.Except(Nodes).Except(Excluded).FirstOrDefault() is string absent ? [MemberWithoutNode.Of(absent)]
        : Nodes.Length * 2 <= Members.Length ? [NoMajority.Of(string.Join(' ', Nodes), Hosts)]
        : [];
}

/// <summary>An alarm that is not the recipe's.</summary>
internal sealed record ContentFacts(string? Alarm)
{
    public static readonly Rule ActiveAlarm = Rule.Refusal(
        "The cluster has the alarm {alarm}.",
        "Fix its cause and run 'etcdctl alarm disarm'."
    );

    public IEnumerable<Finding> Decide() => ActiveAlarm.When(Alarm is not null, Alarm);
}

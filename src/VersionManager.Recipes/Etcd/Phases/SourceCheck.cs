using System.Net;
using System.Text.Json.Nodes;
using Etcdserverpb;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>Refuses clusters that a snapshot cannot carry. Clients can change these things, so the copy checks again.</summary>
internal static class SourceCheck
{
    public static Membership Run(VersionPair pair)
    {
        Membership members = CheckMembers(pair);
        string? alarm = null;
        Attempt.Require(() => alarm = pair.Source.FindOtherAlarm(), $"Version {pair.From} needs a quorum to list its alarms.");
        if (alarm is not null)
            throw new HookException($"The cluster has the alarm {alarm}. Fix its cause and run 'etcdctl alarm disarm'.");
        CheckV2(pair.Source);
        return members;
    }

    private static Membership CheckMembers(VersionPair pair)
    {
        IReadOnlyList<Member> list = [];
        Attempt.Require(() => list = pair.Source.ListMembers(), $"Cannot list the members of version {pair.From}.");
        if (list.Any(member => member.IsLearner))
            throw new HookException("The cluster has a learner. Promote or remove it with 'etcdctl member'.");
        foreach (string url in list.SelectMany(member => member.PeerURLs))
        {
            if (url.StartsWith("https:", StringComparison.Ordinal) != pair.Options.HasPeerTls)
                throw new HookException($"A member has the peer URL {url}. Both versions must use TLS for peers, or neither.");
        }
        foreach (string url in pair.Options.HasClientTls ? [] : list.SelectMany(member => member.ClientURLs))
        {
            if (url.StartsWith("https:", StringComparison.Ordinal))
                throw new HookException($"A member serves {url}. Both versions must use TLS for clients, or neither.");
        }
        var members = new Membership(pair.Options, list.Select(member => Membership.HostOf(member.PeerURLs[0])));
        string[] nodes = pair.Cutover.Members;
        if (nodes.Except(members.Addresses).FirstOrDefault() is string stranger)
            throw new HookException($"The node {stranger} is not among the etcd members: {members}.");
        foreach (string address in members.Addresses.Except(nodes))
        {
            if (pair.Options.IsShadow)
                throw new HookException($"The etcd member {address} has no shadow. Give -Node all members: {members}.");
            if (Membership.Split(pair.Hook["VM_EXCLUDED"] ?? "").Contains(address))
                continue;
            throw new HookException(
                $"The etcd member {address} is not a node of this cutover. Remove it with 'etcdctl member remove'."
            );
        }
        if (nodes.Length * 2 <= members.Addresses.Length)
            throw new HookException($"Too many members are excluded: {string.Join(' ', nodes)} is not a majority of {members}.");
        return members;
    }

    private static void CheckV2(Server source)
    {
        using HttpResponseMessage response = source.Clients.Send("/v2/keys/");
        if (response.StatusCode == HttpStatusCode.NotFound)
            return;
        JsonNode? keys = null;
        Attempt.Require(
            () => keys = source.Clients.GetJson("/v2/keys/", json => json?["node"]?["nodes"]),
            "Cannot check for v2 keys, which snapshots do not hold. Disable v2 authentication."
        );
        if (keys is JsonArray { Count: > 0 })
            throw new HookException($"The cluster has v2 keys, such as {keys[0]?["key"]}. Snapshots hold only v3 data.");
    }
}

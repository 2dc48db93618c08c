using System.Net;
using System.Text.Json.Nodes;
using Etcdserverpb;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>Refuses clusters that a snapshot cannot carry. Clients can change these things, so the copy checks again.</summary>
internal static class SourceCheck
{
    public static Membership Run(VersionPair pair)
    {
        Options options = pair.Options;
        IReadOnlyList<Member> list = [];
        Attempt.Require(() => list = pair.Source.ListMembers(), $"Cannot list the members of version {pair.From}.");
        var urls = new MemberFacts(
            list.Any(member => member.IsLearner),
            [.. list.SelectMany(member => member.PeerURLs)],
            [.. list.SelectMany(member => member.ClientURLs)]
        );
        urls.Decide(options.HasPeerTls, options.HasClientTls).Require();
        var members = new Membership(options, list.Select(member => Membership.HostOf(member.PeerURLs[0])));
        string[] excluded = Membership.Split(pair.Hook["VM_EXCLUDED"] ?? "");
        new NodeFacts(members.Addresses, $"{members}", pair.Cutover.Members, excluded, options.IsShadow).Decide().Require();
        ObserveContents(pair).Decide().Require();
        return members;
    }

    private static ContentFacts ObserveContents(VersionPair pair)
    {
        string? alarm = null;
        Attempt.Require(() => alarm = pair.Source.FindOtherAlarm(), $"Version {pair.From} needs a quorum to list its alarms.");
        using HttpResponseMessage response = pair.Source.Clients.Send("/v2/keys/");
        if (response.StatusCode == HttpStatusCode.NotFound)
            return new(alarm);
        JsonNode? keys = null;
        string? error = Attempt.Failure(() => keys = pair.Source.Clients.GetJson("/v2/keys/", json => json?["node"]?["nodes"]));
        return new(alarm, keys is JsonArray { Count: > 0 } ? $"{keys[0]?["key"]}" : null, error);
    }
}

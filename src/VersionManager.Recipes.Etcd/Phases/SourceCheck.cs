using Etcdserverpb;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>Refuses clusters that a snapshot cannot carry. Clients can change these things, so the copy checks again.</summary>
internal static class SourceCheck
{
    private const string SearchedFile = "/dev/shm/vmrecipe-v2-searched";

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
        CheckV2(pair);
        return members;
    }

    /// <summary>The pause reads the member's log only if the v2 store has changed since this has last passed.</summary>
    public static void CheckV2(VersionPair pair)
    {
        string searched = "";
        Finding[] findings = V2Facts.Observe(pair.Source.Clients, FindNames).Decide();
        pair.Hook.Report(findings);
        if (findings is [])
            Files.Replace(SearchedFile, searched, isDurable: false);

        Dictionary<string, bool>? FindNames(string? index)
        {
            searched = $"{pair.Hook["VM_CUTOVER_ID"]} {index}";
            bool isKnown = pair.Hook["VM_PHASE"] == "final" && (index is null || Files.ReadOrEmpty(SearchedFile) == searched);
            return isKnown ? [] : V2Files.FindNames(FoldersOf(pair.SourceState));
        }
    }

    private static ContentFacts ObserveContents(VersionPair pair)
    {
        string? alarm = null;
        Attempt.Require(() => alarm = pair.Source.FindOtherAlarm(), $"Version {pair.From} needs a quorum to list its alarms.");
        return new(alarm);
    }

    private static string[] FoldersOf(StateFolder state)
    {
        var readable = new EnumerationOptions { IgnoreInaccessible = true };
        string[] others = Directory.Exists(state.Root) ? Directory.GetDirectories(state.Root, "*", readable) : [];
        return [state.Data, state.Root, .. others];
    }
}

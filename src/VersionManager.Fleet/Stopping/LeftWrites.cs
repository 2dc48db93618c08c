using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Stopping;

/// <summary>The writes that a rollback without a cutover leaves in the newer version.</summary>
/// <param name="Text">What they are, and where they stay.</param>
/// <param name="IsCertain">Whether the release declares data. Otherwise it may have none.</param>
internal sealed record LeftWrites(string Text, bool IsCertain)
{
    public static readonly Rule RollbackLosesWrites = Rule.Warning(
        Harm.Loss,
        "A rollback of {release} loses acknowledged writes, because {reason}.",
        "A release keeps them with -Strategy Cutover and a -ReverseHook, or with -Strategy Single if its versions share a "
            + "database or -SharedState."
    );

    /// <summary>The finding for a rollback without a cutover; none unless the release declares data of its own.</summary>
    public static Finding[] Find(ReleaseManifest release) =>
        RollbackLosesWrites.When(
            Of(release) is { IsCertain: true },
            $"{release.Application} {release.Version}",
            release.State.Count > 0
                ? $"they are not copied back from its state folders ({string.Join(", ", release.State)})"
                : "its migrate hook copies only forward"
        );

    /// <summary>What clients leave behind when they return from a version to an older one on these nodes.</summary>
    /// <returns>The writes, and the findings that the release does not accept.</returns>
    public static async Task<(LeftWrites? Writes, Finding[] Findings)> FindAsync(
        IReadOnlyList<NodeTraffic> nodes,
        string application,
        Version from,
        FleetWork work
    )
    {
        NodeReference[] asked = [.. nodes.Select(node => node.Node)];
        var manifests = await work.AskAsync(asked, (node, timeout) => node.Client.GetManifestAsync(application, from, timeout))
            .ConfigureAwait(false);
        if (manifests.Responses is not [var first, ..])
            return (null, []);
        ReleaseManifest release = ReleaseManifestReader.Read(first.Value);
        if (release.State.Count > 0 && Of(release) is not null)
        {
            var folders = await work.AskAsync(asked, (node, timeout) => node.Client.GetFoldersAsync(application, timeout))
                .ConfigureAwait(false);
            if (folders.Failures is [] && !folders.Responses.Any(each => StateRules.FilledPaths(from, each.Value).Any()))
                return (null, []);
        }
        string[] stale = [.. nodes.Where(node => release.FansOut() && IsOlderStale(node)).Select(node => node.Name)];
        Finding[] findings =
        [
            .. Find(release),
            .. RollbackLosesWrites.When(
                stale is not [],
                $"{application} {from}",
                $"the older version has missed some on {NodeNames.Of(stale)}"
            ),
        ];
        return (Of(release), [.. findings.Where(StateRules.AcceptedBy(release).Refuses)]);

        bool IsOlderStale(NodeTraffic node) =>
            node
                .Versions.Where(known => known.Version < from && known.State == AppVersionState.Running)
                .MaxBy(known => known.Version)
                is { HasMissedWrites: true };
    }

    /// <summary>Null if the versions share their data, or the gateway has sent each write to both.</summary>
    public static LeftWrites? Of(ReleaseManifest release)
    {
        if (release is { Strategy: null, Gateway: not null } or { Strategy: ReleaseStrategy.Single, State.Count: 0 })
            return null;
        string name = $"{release.Application} {release.Version}";
        const string Advice = "A release with -Strategy Cutover and a -ReverseHook copies them back.";
        if (release.State.Count > 0)
            return new(
                $"Writes that clients have made to {name} are not copied back, so the older version lacks them. They stay in its "
                    + $"state folders ({string.Join(", ", release.State)}), which Get-AppFolder locates. {Advice}",
                IsCertain: true
            );
        return new(
            $"Writes that {name} keeps in memory are not copied back, and are lost when it stops. {Advice}",
            IsCertain: release.Hooks.Migrate is not null
        );
    }
}

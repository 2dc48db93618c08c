using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Finds the choices that are malformed, or impossible for a release and fleet.</summary>
internal sealed class OptionChecks(ReleaseManifest release, FleetSnapshot fleet, RolloutOptions options)
{
    private readonly RolloutPlanner _planner = new(release, fleet, options);

    public IEnumerable<string> Problems() => options.SplitsClients ? Nodes().Concat(Clients()) : Nodes();

    private IEnumerable<string> Nodes()
    {
        if (NodeCount.Parse(options.FailureBudget) is null)
            yield return $"-FailureBudget '{options.FailureBudget}' is neither a number of nodes nor a percentage such as '10%'.";
        foreach (
            string wave in options.Waves.Where(wave => NodeCount.Parse(wave) is { } size ? size.Value == 0 : IsUnknown(wave))
        )
            yield return $"-Wave '{wave}' is not a positive number, a percentage such as '25%', or the tag of a given node.";
        if (_planner.SwitchesTogether && options.Canary.Count + options.Waves.Count > 0)
            yield return "All members of a clustered cutover application switch together. Leave out -Canary and -Wave.";
        if (WaveLayout.CanaryCount(options) is not null)
            yield break;
        foreach (string name in options.Canary.Where(IsUnknown))
            yield return $"-Canary '{name}' is not the name or tag of a given node. The nodes are {NodeNames.Of(fleet.Nodes)}.";
        foreach (NodeSnapshot node in fleet.Nodes.Where(node => node.Error is not null && options.Canary.Any(node.Matches)))
            yield return $"The canary {node.Name} is unreachable.";
    }

    private IEnumerable<string> Clients()
    {
        if (_planner.IsCutover)
            yield return "With cutover, one version has all clients of a node. Leave out -CanaryPercent, -CanaryAddress, "
                + "-CanaryHeader and -CanaryCookie.";
        else if (release is { Strategy: null, Gateway: null, State.Count: > 0 })
            yield return "The release has state but no strategy or gateway, so dividing a node's clients would divide its data. "
                + "Use whole nodes as canaries, or see docs/guides/strategies.md.";
        if (release.Gateway?.Program is not null)
            yield return "A gateway program of the release cannot divide clients. Use whole nodes as canaries.";
        if (release.Gateway is null && (options.Clients.HeaderName ?? options.Clients.Cookie) is not null)
            yield return "-CanaryHeader and -CanaryCookie need a release with a gateway. Use -CanaryAddress instead.";
        if (options.Clients.Cookie is not null && options.Percentages.Count == 0)
            yield return "-CanaryCookie needs -CanaryPercent.";
        if (!options.Percentages.SequenceEqual(options.Percentages.Distinct().Order()))
            yield return "The steps of -CanaryPercent must increase.";
        if (RolloutChecks.Fault(options.Clients) is { } fault)
            yield return $"Invalid canary clients: {fault}";
        if (_planner is { Pending.Length: > 0, Layout.Canaries.Length: 0 })
            yield return "Canary clients need a canary node, and -Canary selects none that lacks the version.";
    }

    private bool IsUnknown(string nameOrTag) => !fleet.Nodes.Concat(fleet.Others).Any(node => node.Matches(nameOrTag));
}

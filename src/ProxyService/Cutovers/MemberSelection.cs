using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>The nodes that a switch request applies to.</summary>
/// <param name="Members">The records of those that take part, by address.</param>
/// <param name="Excluded">The addresses of those that are left out, by this request or an earlier one.</param>
internal sealed record MemberSelection(IReadOnlyDictionary<string, PeerTraffic> Members, IReadOnlyList<string> Excluded)
{
    /// <summary>Applies a request's exclusions and inclusions to the result of a survey.</summary>
    /// <exception cref="RefusalException">A member that is not excluded did not respond, or too few would remain.</exception>
    public static MemberSelection Of(string self, Cluster cluster, IReadOnlyList<PeerResponse> survey, SwitchRequest request)
    {
        string[] excluded = Cluster.Sort(
            survey
                .Where(response => response.Traffic?.Standing == Standing.Excluded)
                .Select(response => response.Address)
                .Concat(cluster.Excluded)
                .Except(request.Include ?? [])
                .Concat(request.Exclude ?? [])
        );
        if (excluded.Contains(self))
            throw Blocked($"{self} is excluded, so it cannot coordinate a cutover.", "Send the request to another member.");
        PeerResponse[] remaining = [.. survey.Where(response => !excluded.Contains(response.Address))];
        if (Names(remaining, response => response.Traffic is null) is { } silent)
            throw Blocked(
                $"Unreachable: {silent}. All members must switch together.",
                "Bring it back. If it is powered off, you can leave it out with Switch-AppVersion -Exclude."
            );
        if (!cluster.HasHalf(remaining.Select(response => response.Address)))
            throw Blocked(
                $"At least half of the {cluster.Members.Count} members must take part.",
                "Otherwise the excluded ones could go on with the old version among themselves."
            );
        return new MemberSelection(
            remaining
                .Where(response => response.Traffic!.IsMember)
                .ToDictionary(response => response.Address, response => response.Traffic!),
            excluded
        );
    }

    /// <summary>The addresses of the members that match, for a message; null if none does.</summary>
    public string? Find(Func<PeerTraffic, bool> match) =>
        Names(Members.Select(member => new PeerResponse(member.Key, member.Value)), response => match(response.Traffic!));

    private static string? Names(IEnumerable<PeerResponse> responses, Func<PeerResponse, bool> match) =>
        string.Join(", ", responses.Where(match).Select(response => response.Address)) is { Length: > 0 } names ? names : null;

    private static RefusalException Blocked(string title, string detail) => new(ProblemCode.CutoverBlocked, title, detail);
}

using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Rollbacks;

/// <summary>The writes that a rollback without a cutover leaves in the newer version.</summary>
/// <param name="Text">What they are, and where they stay.</param>
/// <param name="IsCertain">Whether the release declares data. Otherwise it may have none.</param>
internal sealed record LeftWrites(string Text, bool IsCertain)
{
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

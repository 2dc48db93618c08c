using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>The report on an older version that gets the replicated writes.</summary>
/// <param name="Version">That version.</param>
/// <param name="IsVerified">Whether every replicated table has been found equal.</param>
/// <param name="Obstacle">Why the check of a rollback would refuse it, or plan a full copy; null if it would not.</param>
/// <param name="Oversized">The tables that are not replicated, and too large for a pause.</param>
/// <param name="Unreplicated">The tables that are not replicated, and have rows.</param>
/// <param name="Unstreamed">The comparisons of everything that is not replicated.</param>
internal sealed record FollowerStatus(
    string Version,
    bool IsVerified,
    string? Obstacle,
    string[] Oversized,
    string[] Unreplicated,
    List<Comparison> Unstreamed
)
{
    public void Report(Hook hook, long lag)
    {
        // Their writes are lost with the active server, however small the lag is.
        string[] missing =
        [
            .. Unreplicated,
            .. Unstreamed.Where(table => table.Differs).Select(NameOf).OfType<string>().Distinct(),
        ];
        string status = $"Version {Version} follows";
        if (Oversized.Length > 0)
            status += $", except in {DifferenceException.List(Oversized)}. Add a key, or raise POSTGRES_PAUSE_COPY_MB";
        else if (!IsVerified)
            status += ", and is being verified";
        if (missing.Length > 0 && Oversized.Length == 0)
            status += $". Writes to {DifferenceException.List(missing)} arrive only in the pause of a rollback";
        if (Obstacle is not null && Oversized.Length == 0)
            hook.FollowWarning = $"{Obstacle} {hook.FollowWarning}".TrimEnd();
        hook.Readiness(IsVerified && Obstacle is null, $"{status}.", missing.Length == 0 ? lag : null, Oversized.Length > 0);
    }

    private static string? NameOf(Comparison table) =>
        table.Table switch
        {
            { IsLargeObjects: true } => $"the large objects of database {table.Database}",
            { Kind: 'm' } => $"materialized view {table.Name}",
            _ => null,
        };
}

using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Decides which older versions a rollout keeps, retires, prunes or leaves running. It is pure.</summary>
internal sealed class OldVersions(ReleaseManifest release, FleetSnapshot fleet, RolloutOptions options, bool isCutover)
{
    private const int MostRunning = 2;

    private readonly AppVersionInfo[] _older =
    [
        .. fleet.Nodes.SelectMany(node => node.Versions).Where(known => known.Version < release.Version),
    ];

    /// <summary>The versions that get a final migration and a tombstone.</summary>
    public Version[] Retired =>
        options.Retire ? Where(IsLive)
        : options.Keep is null || PruningWaits ? []
        : [.. Where(NeedsTombstone).Except(Kept)];

    /// <summary>Null without <c>-Keep</c>, or if it has nothing to do or must wait.</summary>
    public PrunePlan? Pruning => HasPruning && !PruningWaits ? new(Kept, Pruned, options.RemoveState) : null;

    /// <summary>The versions that still run after the rollout, and whose jobs nothing stops.</summary>
    public Version[] Working =>
        StopsAll || release.Hooks.Deactivate is not null ? [] : Where(known => Runs(known) && !known.StopsJobs);

    private bool HasPruning => options.Keep is not null && (Pruned.Length > 0 || _older.Any(IsLive));

    // An unreachable node may still serve an old version, and need it on its peers.
    private bool PruningWaits => fleet.Nodes.Any(node => node.Error is not null);

    private bool StopsAll => options.Retire || options.Keep is not null;

    // A node that missed a rollback may still run the version.
    private Version[] Kept => [.. Where(CanKeep).Except(Where(HasTombstone)).TakeLast(options.Keep ?? 0)];

    private Version[] Pruned =>
        [.. Where(known => !HasTombstone(known) || known.HasLog || known.ReleaseBytes > 0).Union(Retired).Except(Kept).Order()];

    /// <summary>The warning for a plan that leaves out the work of <c>-Keep</c>; null for any other.</summary>
    public string? Postponement =>
        HasPruning && PruningWaits ? WaitsFor(NodeNames.Of(fleet.Nodes.Except(fleet.Reachable))) : null;

    public static string WaitsFor(string nodes) =>
        $"Pruning waits for {nodes}, so older versions keep running. Repeat the deployment when every node is reachable.";

    public IEnumerable<string> Problems()
    {
        if (options.Keep is null)
        {
            if (options.RemoveState)
                yield return "-RemoveState deletes the state folders of the versions that -Keep prunes. Add -Keep.";
            yield break;
        }
        if (options.Retire)
            yield return "-Retire stops all older versions permanently, so none can be kept. Use either -Keep or -Retire.";
        if (options.Keep > 0 && !isCutover && (release.OwnsData() || _older.Any(known => known.IsDefault && !CanKeep(known))))
            yield return "Each version has its own data, so a kept one would miss writes and then serve stale data. Use -Keep 0, "
                + (
                    release.Shared is not null && !release.OwnsData()
                        ? "with SharedState = $true, for this deployment only. From then on, the versions share their files."
                        : "-Strategy Cutover, or -Strategy Single with -SharedState. See docs/reference/stopping.md."
                );
        if (
            options is { RemoveState: true, AcceptDataLoss: false }
            && release.Hooks.Migrate is null
            && Where(known => known.StatePath is not null).Intersect(Retired).Any()
        )
            yield return "The release has no migrate hook, so -RemoveState would delete the only copy of the data. "
                + "Add one, or use -AcceptDataLoss.";
    }

    public IEnumerable<string> Warnings()
    {
        if (!StopsAll && Where(Runs) is { Length: > MostRunning } running)
            yield return $"{running.Length} older versions will still run and use memory, from {running[0]} to {running[^1]}. "
                + "Stop and prune them with -Keep.";
        if (release.Worker is not null && !release.HasNoClients() && Working is [_, ..] working)
            yield return $"{string.Join<Version>(", ", working)} will still run after the rollout, and may take jobs. "
                + "Stop old versions with -Keep, and declare workers with New-AppRelease -Worker.";
        if (Kept.Length > 0 && release.Hooks.Follow is not null)
            yield return $"A stopped version does not follow {release.Version}, so a rollback will copy all data.";
    }

    private static bool Runs(AppVersionInfo known) => known.State is AppVersionState.Running or AppVersionState.Upgrading;

    private static bool IsLive(AppVersionInfo known) => Runs(known) || known.State == AppVersionState.Stopping;

    private static bool HasTombstone(AppVersionInfo known) =>
        known.State is AppVersionState.Withdrawn or AppVersionState.Obsolete;

    private bool CanKeep(AppVersionInfo known) => known.IsRestartable || (isCutover && known.IsDefault);

    // Other versions leave no trace, and can be published again.
    private bool NeedsTombstone(AppVersionInfo known) =>
        HasTombstone(known)
            ? options.RemoveState && known.StatePath is not null
            : isCutover || release.OwnsData() || known.StatePath is not null || (Runs(known) && !known.IsRestartable);

    private Version[] Where(Func<AppVersionInfo, bool> matches) =>
        [.. _older.Where(matches).Select(known => known.Version).Distinct().Order()];
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Versions;

/// <summary>Converts the <c>state/versions.json</c> of every earlier release, in memory.</summary>
internal static class VersionsConversion
{
    /// <summary>Reads a file of any format; null if there is none.</summary>
    public static VersionsState? Read(StateFile<VersionsState> file)
    {
        if (new StateFile<FileFormat>(file.Path, VersionsJson.Default.FileFormat, VersionsFile.Format).Load()?.Format != 1)
            return file.Load();
        FirstVersionsState first = new StateFile<FirstVersionsState>(
            file.Path,
            VersionsJson.Default.FirstVersionsState,
            1
        ).Load()!;
        return new VersionsState(
            first.Format,
            [.. first.Versions.Select(version => new VersionEntry(version.Application, version.Version, version.ToState()))],
            first.Defaults
        );
    }

    /// <summary>Adds the fields that earlier releases did not write.</summary>
    public static VersionsState Complete(VersionsState state) =>
        state with
        {
            Agreed = state.Agreed ?? state.Defaults,
            HaveWrites = state.HaveWrites ?? [.. GuessInSync(state)],
            Traffic = state.Traffic?.ToDictionary(entry => entry.Key, entry => WithPrevious(entry.Value)),
        };

    // Earlier daemons took a version for one that has all writes when it was not newer than the default.
    private static IEnumerable<ReleaseKey> GuessInSync(VersionsState state) =>
        state
            .Versions.Where(version =>
                version.State.ShallRun && version.Version <= state.Defaults.GetValueOrDefault(version.Application)
            )
            .Select(version => new ReleaseKey(version.Application, version.Version));

    // 0.2.0 stored only the last cutover. Its source was active, whatever the outcome.
    private static StoredTraffic WithPrevious(StoredTraffic traffic) =>
        traffic with
        {
            Previous = traffic.Previous ?? [.. traffic.Stale.Order().OrderBy(version => version == traffic.Last?.Cutover.From)],
        };
}

/// <summary>The format of a file.</summary>
internal sealed record FileFormat(int Format) : IVersionedState;

/// <summary>The first format of <c>state/versions.json</c>: flags, which together stood for a state.</summary>
internal sealed record FirstVersionsState(
    int Format,
    IReadOnlyList<FirstVersionEntry> Versions,
    IReadOnlyDictionary<string, Version> Defaults
) : IVersionedState;

/// <summary>The desired state of a version in that format.</summary>
internal enum FirstVersionWish
{
    None,
    Run,
    Stop,
    Obsolete,
}

/// <summary>A version in the first format.</summary>
internal sealed record FirstVersionEntry(
    string Application,
    Version Version,
    FirstVersionWish Wish,
    bool ThenObsolete,
    bool RemoveState,
    DateTimeOffset Since,
    string? Reason,
    DateTimeOffset? DrainUntil,
    bool AwaitsSuccessor,
    StopVersionRequest? Ending,
    FinalMigrationTarget? Migrate,
    bool Migrated,
    bool Withdrawn,
    int Turn = 0
)
{
    /// <summary>The state that the flags stand for.</summary>
    public VersionState ToState()
    {
        VersionState state = Wish switch
        {
            FirstVersionWish.Run when Ending is { } request && Migrate is { } migrate => new VersionState.Ending(
                request,
                migrate
            ),
            FirstVersionWish.Run => new VersionState.Wanted(),
            FirstVersionWish.Stop => new VersionState.Stopping(Then, RemoveState, DrainUntil)
            {
                Migrate = Migrated ? null : Migrate,
                Migrated = Migrated,
            },
            FirstVersionWish.Obsolete when Withdrawn => new VersionState.Withdrawn(RemoveState),
            FirstVersionWish.Obsolete => new VersionState.Obsolete(RemoveState),
            _ => new VersionState.Idle(),
        };
        return state with { Since = Since, Reason = Reason, Turn = Turn, AwaitsSuccessor = AwaitsSuccessor };
    }

    private StopOutcome Then =>
        (ThenObsolete, Withdrawn) switch
        {
            (true, true) => StopOutcome.Withdrawn,
            (true, false) => StopOutcome.Obsolete,
            (false, true) => StopOutcome.Replaced,
            (false, false) => StopOutcome.Available,
        };
}

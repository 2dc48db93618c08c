using VersionManager.Contracts.Control;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Versions;

/// <summary>The first format of <c>state/versions.json</c>: flags, which together stood for a state.</summary>
internal sealed record FirstVersionsState(
    int Format,
    IReadOnlyList<FirstVersionEntry> Versions,
    IReadOnlyDictionary<string, Version> Defaults
) : IVersionedState
{
    /// <summary>Reads a file in that format.</summary>
    public static VersionsState Load(string path)
    {
        FirstVersionsState file = new StateFile<FirstVersionsState>(path, VersionsJson.Default.FirstVersionsState, 1).Load()!;
        return new VersionsState(
            file.Format,
            [.. file.Versions.Select(version => new VersionEntry(version.Application, version.Version, version.ToState()))],
            file.Defaults
        );
    }
}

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

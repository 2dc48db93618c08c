using System.Collections.Immutable;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>The schema migrations that this node ran or was told of, in <c>state/schema-migrations.json</c>.</summary>
/// <remarks>They outlast their releases. Only the node's current rollout can assign or start one, so a driver that has stored a
/// newer rollout here reads every earlier migration that can ever run.</remarks>
internal sealed class SchemaMigrationTable
{
    private const int Format = 1,
        KeptResults = 50;

    private readonly RepeatingFile<SchemaMigrationsState> _file;
    private readonly RolloutTable _rollouts;
    private readonly OwnAddress _self;
    private readonly Lock _lock = new();
    private ImmutableList<StoredSchemaMigration> _all;

    public SchemaMigrationTable(DataFolder folder, RolloutTable rollouts, OwnAddress self, TimeProvider clock)
    {
        (_rollouts, _self) = (rollouts, self);
        _file = Open(folder, clock);
        _all = Load(_file);
    }

    public event Action? Changed;

    /// <summary>The migrations whose hooks this node has started, and that have not ended.</summary>
    public IEnumerable<StoredSchemaMigration> Running =>
        Volatile.Read(ref _all).Where(stored => stored.Migration.State == SchemaMigrationState.Running);

    /// <summary>Reads the file as the constructor does.</summary>
    public static void Check(DataFolder folder, TimeProvider clock) => Load(Open(folder, clock));

    public IReadOnlyList<SchemaMigration> Of(string application)
    {
        lock (_lock)
            return [.. _all.Where(stored => stored.Application == application).Select(Describe)];
    }

    /// <summary>A running migration with what was stored since it started.</summary>
    public StoredSchemaMigration Latest(StoredSchemaMigration started) =>
        Running.FirstOrDefault(stored => stored.Migration == started.Migration) ?? started;

    /// <summary>Records that an application's running hook is about to be stopped. Returns null if none runs.</summary>
    public StoredSchemaMigration? MarkCancelled(string application)
    {
        lock (_lock)
        {
            if (Running.FirstOrDefault(stored => stored.Application == application) is not { } running)
                return null;
            _all = _all.Replace(running, running with { IsCancelled = true });
            _file.SaveSoon(new SchemaMigrationsState(Format, _all));
            return running;
        }
    }

    /// <summary>Stores a migration, unless it is known in this or a later state.</summary>
    /// <exception cref="RefusalException">It is to be assigned or started, but its rollout is not open here.</exception>
    /// <exception cref="IOException">It is to be assigned or started, and the disk is full or failed.</exception>
    /// <returns>Whether it was stored.</returns>
    public bool Advance(StoredSchemaMigration next)
    {
        lock (_lock)
        {
            StoredSchemaMigration[] known = [.. _all.Where(stored => stored.Application == next.Application)];
            StoredSchemaMigration? previous = Array.Find(known, stored => stored.Migration.Rollout == next.Migration.Rollout);
            if (previous?.Migration.State >= next.Migration.State)
                return false;

            ImmutableList<StoredSchemaMigration> all = _all.RemoveAll(stored => stored == previous)
                .RemoveRange(known.Where(stored => stored.Migration.HasResult).SkipLast(KeptResults))
                .Add(next);
            if (next.Migration.State > SchemaMigrationState.Running)
                _file.SaveSoon(new SchemaMigrationsState(Format, all));
            else if (IsRolloutOpen(next))
                _file.Save(new SchemaMigrationsState(Format, all));
            else
                throw new RefusalException(
                    ProblemCode.InvalidRequest,
                    $"The migration's rollout of {next.Application} {next.Migration.Version} is not open on this node.",
                    "See Get-AppRollout."
                );
            _all = all;
        }
        Changed?.Invoke();
        return true;
    }

    private static RepeatingFile<SchemaMigrationsState> Open(DataFolder folder, TimeProvider clock) =>
        folder.Open("schema-migrations.json", SchemaMigrationsJson.Default.SchemaMigrationsState, Format, clock);

    private static ImmutableList<StoredSchemaMigration> Load(RepeatingFile<SchemaMigrationsState> file) =>
        file.Load(saved => saved.Load()?.Migrations.ToImmutableList()) ?? [];

    private bool IsRolloutOpen(StoredSchemaMigration stored) =>
        _rollouts.Find(stored.Application) is { IsOpen: true, IsAborted: false } record
        && record.Id == stored.Migration.Rollout
        && record.Version == stored.Migration.Version;

    private SchemaMigration Describe(StoredSchemaMigration stored) =>
        stored.Migration.State == SchemaMigrationState.Assigned
        && stored.Migration.Address == _self.Value
        && !IsRolloutOpen(stored)
            ? stored.Migration with
            {
                State = SchemaMigrationState.Failed,
                Reason = "Its rollout ended before the hook started.",
            }
            : stored.Migration;
}

/// <summary>A schema migration as a node stores it.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Migration">The migration.</param>
/// <param name="GuestStarted">Identifies the guest whose agent runs the hook; null unless this node has started it.</param>
internal sealed record StoredSchemaMigration(string Application, SchemaMigration Migration, DateTimeOffset? GuestStarted = null)
{
    /// <summary>Whether an operator has asked to stop the hook.</summary>
    public bool IsCancelled { get; init; }

    public StoredSchemaMigration With(SchemaMigrationState state, string? reason = null) =>
        this with
        {
            Migration = Migration with { State = state, Reason = reason },
        };
}

internal sealed record SchemaMigrationsState(int Format, IReadOnlyList<StoredSchemaMigration> Migrations) : IVersionedState;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(SchemaMigrationsState))]
internal sealed partial class SchemaMigrationsJson : JsonSerializerContext;

using System.Collections.Immutable;
using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.ProxyService.State;
using VersionManager.Storage;
using ByApplication = System.Collections.Immutable.ImmutableSortedDictionary<
    string,
    VersionManager.ProxyService.ShadowRecords.ShadowRecord
>;

namespace VersionManager.ProxyService.ShadowRecords;

/// <summary>
/// The shadow of each application, in memory and in <c>state/shadows.json</c>. Shadows are not in the version table, so no rule
/// that chooses a version for clients, writes or migrations can choose one.
/// </summary>
internal sealed class ShadowTable
{
    private const int Format = 1;

    private readonly RepeatingFile<ShadowsState> _file;
    private readonly ChangeFeed<ByApplication> _feed;
    private readonly Lock _lock = new();

    public ShadowTable(DataFolder folder, TimeProvider clock)
    {
        _file = folder.Open("shadows.json", ShadowsJson.Default.ShadowsState, Format, clock);
        _feed = new(_file.Load(file => Index(file.Load()?.Shadows ?? [])) ?? Index([]), clock);
    }

    /// <summary>Raised after each saved change, with no lock held. The arguments are the record before and after it.</summary>
    public event Action<ShadowRecord?, ShadowRecord?>? Changed;

    public IEnumerable<ShadowRecord> All => _feed.Value.Values;

    public ShadowRecord? Find(string application) => _feed.Value.GetValueOrDefault(application);

    /// <summary>The application's shadow, if it is of this version.</summary>
    public ShadowRecord? Find(ReleaseKey key) => Find(key.Application) is { } record && record.Key == key ? record : null;

    /// <summary>The guest that requests about a version mean: its shadow, if it has one.</summary>
    public ReleaseKey GuestOf(ReleaseKey key) => Find(key)?.Guest ?? key;

    /// <summary>Changes, adds or removes an application's record. A full disk delays the saving.</summary>
    public ShadowRecord? Update(string application, Func<ShadowRecord?, ShadowRecord?> change) =>
        Update(application, change, _file.SaveSoon);

    /// <summary>Likewise, but durable when this returns.</summary>
    /// <exception cref="IOException">The disk is full or failed, and nothing has changed.</exception>
    public ShadowRecord? Commit(string application, Func<ShadowRecord?, ShadowRecord?> change) =>
        Update(application, change, _file.Save);

    /// <summary>Publishes the progress of a shadow that is being prepared. It is saved with the next change.</summary>
    public void Show(ShadowRecord shadow, Func<ShadowRecord, ShadowRecord> change)
    {
        lock (_lock)
        {
            if (Find(shadow.Info.Application) is { IsPreparing: true } record && record.Info.Id == shadow.Info.Id)
                _feed.Publish(_feed.Value.SetItem(record.Info.Application, change(record)));
        }
    }

    /// <summary>Waits until an application's record, or its absence, satisfies a condition.</summary>
    public Task WaitAsync(string application, Func<ShadowRecord?, bool> condition, CancellationToken cancellation) =>
        _feed.WaitAsync(all => condition(all.GetValueOrDefault(application)), cancellation);

    /// <summary>Waits until any record satisfies a condition.</summary>
    public Task WaitForAnyAsync(Func<ShadowRecord, bool> condition, CancellationToken cancellation) =>
        _feed.WaitAsync(all => all.Values.Any(condition), cancellation);

    private static ByApplication Index(IReadOnlyList<ShadowRecord> records) =>
        records.ToImmutableSortedDictionary(record => record.Info.Application, record => record, StringComparer.Ordinal);

    private ShadowRecord? Update(string application, Func<ShadowRecord?, ShadowRecord?> change, Action<ShadowsState> save)
    {
        ShadowRecord? before,
            after;
        lock (_lock)
        {
            before = Find(application);
            after = change(before);
            if (after == before)
                return after;
            ByApplication next = after is null ? _feed.Value.Remove(application) : _feed.Value.SetItem(application, after);
            save(new ShadowsState(Format, [.. next.Values]));
            _feed.Publish(next);
        }
        Changed?.Invoke(before, after);
        return after;
    }
}

/// <summary>The content of <c>state/shadows.json</c>.</summary>
internal sealed record ShadowsState(int Format, IReadOnlyList<ShadowRecord> Shadows) : IVersionedState;

/// <summary>The JSON serialization of the file.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(ShadowsState))]
internal sealed partial class ShadowsJson : JsonSerializerContext;

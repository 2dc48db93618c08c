using System.Collections.Immutable;
using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Versions;

/// <summary><c>state/versions.json</c>: the states of versions, and each application's traffic record.</summary>
/// <param name="folder">The folder of state files.</param>
/// <param name="clock">The clock of repeated writes.</param>
internal sealed class VersionsFile(DataFolder folder, TimeProvider clock)
{
    private const string Name = "versions.json";

    public const int Format = 3;

    private readonly RepeatingFile<VersionsState> _file = folder.Open(Name, VersionsJson.Default.VersionsState, Format, clock);

    /// <summary>Whether the file was damaged.</summary>
    public bool IsLost => _file.IsLost;

    /// <summary>Whether <see cref="Load"/> found an earlier release's file, which it converted only in memory.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Reads the file, in any format; no version counts as running yet.</summary>
    /// <exception cref="NewerStateException">A newer daemon wrote the file.</exception>
    public VersionView Load() =>
        _file.Load(Read)
        ?? new VersionView(
            ImmutableDictionary<ReleaseKey, VersionState>.Empty,
            ImmutableDictionary.Create<string, TrafficRecord>(StringComparer.Ordinal),
            []
        );

    /// <summary>Writes a view; durable when this returns.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public void Save(VersionView view) => _file.Save(StateOf(view));

    /// <summary>Writes a view as soon as the disk accepts it.</summary>
    public void SaveSoon(VersionView view) => _file.SaveSoon(StateOf(view));

    private VersionView? Read(StateFile<VersionsState> file)
    {
        if (VersionsConversion.Read(file) is not { } stored)
            return null;
        VersionView view = View(VersionsConversion.Complete(stored));
        IsOutdated = stored.Format < Format;
        return view;
    }

    private static VersionView View(VersionsState state) =>
        new(
            state.Versions.ToImmutableDictionary(
                version => new ReleaseKey(version.Application, version.Version),
                version => version.State
            ),
            TrafficOf(state),
            []
        );

    private static ImmutableDictionary<string, TrafficRecord> TrafficOf(VersionsState state)
    {
        ILookup<string, Version> inSync = state.HaveWrites!.ToLookup(key => key.Application, key => key.Version);
        IReadOnlyDictionary<string, Version> agreed = state.Agreed!;
        HashSet<string> applications =
        [
            .. state.Defaults.Keys,
            .. agreed.Keys,
            .. inSync.Select(group => group.Key),
            .. state.Traffic?.Keys ?? [],
        ];
        return applications.ToImmutableDictionary(
            name => name,
            name =>
                (state.Traffic?.GetValueOrDefault(name)?.ToRecord() ?? TrafficRecord.Empty) with
                {
                    Active = state.Defaults.GetValueOrDefault(name),
                    ReadWatermark = agreed.GetValueOrDefault(name),
                    InSync = [.. inSync[name]],
                }
        );
    }

    private static VersionsState StateOf(VersionView view) =>
        new(
            Format,
            [
                .. view
                    .States.OrderBy(version => version.Key.Application, StringComparer.Ordinal)
                    .ThenBy(version => version.Key.Version)
                    .Select(version => new VersionEntry(version.Key.Application, version.Key.Version, version.Value)),
            ],
            ByApplication(view, record => record.Active),
            ByApplication(view, record => record.ReadWatermark),
            [
                .. view
                    .Traffic.OrderBy(record => record.Key, StringComparer.Ordinal)
                    .SelectMany(record => record.Value.InSync.Order().Select(version => new ReleaseKey(record.Key, version))),
            ],
            ByApplication(view, record => StoredTraffic.IsNeeded(record) ? StoredTraffic.Of(record.Durable()) : null)
                is { Count: > 0 } traffic
                ? traffic
                : null
        );

    private static Dictionary<string, T> ByApplication<T>(VersionView view, Func<TrafficRecord, T?> field)
        where T : class =>
        view
            .Traffic.Select(record => (record.Key, Value: field(record.Value)))
            .Where(entry => entry.Value is not null)
            .ToDictionary(entry => entry.Key, entry => entry.Value!);
}

/// <summary>The content of the file.</summary>
/// <param name="Format">The file's format.</param>
/// <param name="Versions">The states of versions.</param>
/// <param name="Defaults">The default version of each application.</param>
/// <param name="Agreed">The agreed version of each application; <see cref="VersionsConversion"/> adds it where absent.</param>
/// <param name="HaveWrites">See <see cref="TrafficRecord.InSync"/>; likewise.</param>
/// <param name="Traffic">The other fields of the traffic records that have any.</param>
internal sealed record VersionsState(
    int Format,
    IReadOnlyList<VersionEntry> Versions,
    IReadOnlyDictionary<string, Version> Defaults,
    IReadOnlyDictionary<string, Version>? Agreed = null,
    IReadOnlyList<ReleaseKey>? HaveWrites = null,
    IReadOnlyDictionary<string, StoredTraffic>? Traffic = null
) : IVersionedState;

/// <summary>A version in the file.</summary>
internal sealed record VersionEntry(string Application, Version Version, VersionState State);

/// <summary>The JSON serialization of the file.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(FileFormat))]
[JsonSerializable(typeof(VersionsState))]
[JsonSerializable(typeof(FirstVersionsState))]
internal sealed partial class VersionsJson : JsonSerializerContext;

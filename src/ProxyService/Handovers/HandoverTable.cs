using VersionManager.Contracts.Control;
using VersionManager.Contracts.Units;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>The last handover of each application, and the services that were imported.</summary>
internal sealed class HandoverTable : IImports, IImportedServers
{
    private readonly RepeatingFile<HandoversState> _file;
    private readonly Lock _lock = new();
    private volatile HandoversState _state;

    public HandoverTable(DataFolder folder, TimeProvider clock)
    {
        _file = folder.Open("handovers.json", HandoversJson.Default.HandoversState, HandoversState.Latest, clock);
        _state = _file.Load(file => file.Load()) ?? new HandoversState(HandoversState.Latest, [], []);
    }

    /// <summary>Raised when a handover has succeeded, or has been reverted.</summary>
    public event Action<HandoverInfo>? Ended;

    public IReadOnlyList<HandoverRecord> All => _state.Handovers;

    public IReadOnlyList<ImportOrigin> Origins => _state.Origins;

    /// <summary>What unfinished handovers are waiting for.</summary>
    public IEnumerable<string> Warnings =>
        from record in All
        where record is { IsOpen: true, Info.Obstacle: not null }
        select $"The handover of {record.Key} is at its step {record.Info.Step}. {record.Info.Obstacle}";

    /// <inheritdoc/>
    public IEnumerable<ImportedData> Imported =>
        _state.Origins.Select(each => ImportedData.Of(new(each.Application, each.Version), each.Plan)).OfType<ImportedData>();

    /// <inheritdoc/>
    public bool IsHandingOver(string application) => Find(application) is { IsOpen: true, Info.Kind: not HandoverKind.Restart };

    /// <inheritdoc/>
    public ImportedServer? ServerOf(string application)
    {
        if (Find(application) is { IsOpen: true, Info.Kind: HandoverKind.Import } import)
            return ImportedServer.Of(import.Plan, import.Listeners);
        return OriginOf(application) is { } origin ? ImportedServer.Of(origin.Plan, origin.Listeners) : null;
    }

    /// <summary>What an application keeps of its unit, from the start of its import to the end of its export.</summary>
    public UnitConfinement? ConfinementOf(string application) =>
        Find(application) is { IsOpen: true, Info.Kind: HandoverKind.Import } import
            ? import.Plan.Confinement
            : OriginOf(application)?.Plan.Confinement;

    /// <summary>Records that the operator has changed the address filter of an imported unit.</summary>
    public void SetAddresses(string application, AddressFilter? filter)
    {
        Change(state => state with { Origins = [.. state.Origins.Select(Revise)] }, _file.SaveSoon);

        ImportOrigin Revise(ImportOrigin origin) =>
            origin is { Plan.Confinement: { } before } && origin.Application == application
                ? origin with
                {
                    Plan = origin.Plan with { Confinement = before with { Addresses = filter } },
                }
                : origin;
    }

    public HandoverRecord? Find(string application) => All.FirstOrDefault(record => record.Info.Application == application);

    /// <inheritdoc/>
    public ImportedData? DataOf(string application) => Imported.FirstOrDefault(data => data.Key.Application == application);

    /// <summary>Whether an application has its service's data: from the import's commit, until its export begins.</summary>
    public bool IsImported(string application)
    {
        // The end of an export removes the origin, so both must come from one state.
        HandoversState state = _state;
        return state.Handovers.FirstOrDefault(record => record.Info.Application == application) switch
        {
            { IsOpen: true, Info.Kind: HandoverKind.Export } => false,
            { IsOpen: true, Info.Kind: HandoverKind.Import } import => import.IsCommitted,
            _ => state.Origins.Any(origin => origin.Application == application),
        };
    }

    public ImportOrigin? OriginOf(string application) =>
        _state.Origins.FirstOrDefault(origin => origin.Application == application);

    /// <summary>Stores a record before the step that depends on it.</summary>
    /// <exception cref="IOException">It may not be on the disk, and the step must not run.</exception>
    public void Save(HandoverRecord record) => Change(state => With(state, record), _file.Save);

    /// <summary>Changes what is shown. It reaches the disk with the next save, which keeps the pause short.</summary>
    public void Show(string application, Func<HandoverInfo, HandoverInfo> change) =>
        Change(state => With(state, Find(application)! with { Info = change(Find(application)!.Info) }), _ => { });

    public void Warn(string application, string warning) =>
        Show(application, info => info with { Warnings = [.. (info.Warnings ?? []).Union([warning])] });

    /// <summary>Records the end. If that does not reach the disk, the next daemon repeats the last step.</summary>
    public void End(string application)
    {
        HandoverRecord record = Find(application)!;
        bool hasFailed = record.Info.State == HandoverStatus.Reverting;
        HandoverInfo info = record.Info with
        {
            State = hasFailed ? HandoverStatus.Failed : HandoverStatus.Succeeded,
            Obstacle = null,
        };
        Change(
            state =>
            {
                ImportOrigin[] others = [.. state.Origins.Where(origin => origin.Application != application)];
                return With(state, new HandoverRecord(info, record.Request with { Script = null })) with
                {
                    Origins = info.Kind switch
                    {
                        HandoverKind.Import when !hasFailed =>
                        [
                            .. others,
                            new(application, info.Version, record.Plan, record.Listeners),
                        ],
                        HandoverKind.Export when !hasFailed => others,
                        _ => state.Origins,
                    },
                };
            },
            _file.SaveSoon
        );
        Ended?.Invoke(info);
    }

    private static HandoversState With(HandoversState state, HandoverRecord record) =>
        state with
        {
            Handovers = [.. state.Handovers.Where(other => other.Info.Application != record.Info.Application), record],
        };

    private void Change(Func<HandoversState, HandoversState> change, Action<HandoversState> save)
    {
        lock (_lock)
        {
            HandoversState next = change(_state);
            save(next);
            _state = next;
        }
    }
}

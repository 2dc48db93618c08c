using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Starts imports, restarts and exports, one per application, and resumes those of an earlier daemon.</summary>
internal sealed class HandoverRunner(
    HandoverPlanner planner,
    HandoverTable table,
    HandoverGuest guest,
    HandoverGateway gateway,
    HostService service,
    ClientPathChoice paths,
    FolderGrants folders,
    SettingStore settings,
    Func<HandoverKind, IHandoverSteps> createSteps,
    TimeProvider clock,
    ILogger<HandoverRunner> log
) : IAsyncDisposable
{
    private const string Interrupted = "The node's daemon restarted before it was complete.";

    private readonly OperationRunner<string, HandoverOperation> _runner = new(clock, log);
    private readonly Lock _lock = new();

    /// <summary>Starts a handover. Once this returns, the next daemon finishes or reverts it.</summary>
    /// <exception cref="RefusalException">It cannot start; nothing has changed.</exception>
    public async Task<HandoverInfo> StartAsync(string application, HandoverRequest asked, CancellationToken cancellation)
    {
        HandoverRequest request = await planner.AdmitAsync(application, asked, cancellation);
        HostPlan plan = request.Plan!;
        var info = new HandoverInfo(
            Guid.NewGuid().ToString("N"),
            application,
            request.Version!,
            request.Kind,
            HandoverStatus.Running
        );
        lock (_lock)
        {
            planner.CheckIdle(application, request);
            if (!guest.TryEnter(info, HandoverStage.Open))
                throw new RefusalException(ProblemCode.CutoverInProgress, $"A cutover of '{application}' has just started.");
            try
            {
                // An upgrade may have started just before.
                planner.CheckIdle(application, request);
                string[] added = [.. (plan.Settings?.Keys ?? []).Except(settings.EnvironmentOf(application).Keys)];
                Store(application, plan.Settings, isSecret: false);
                Store(application, plan.Secrets, isSecret: true);
                table.Save(
                    new HandoverRecord(
                        info,
                        HandoverRecord.Storable(request),
                        Granted: [.. (plan.Folders ?? []).Where(grant => !folders.Has(application, grant))],
                        AddedSettings: added,
                        Listeners: request.Kind == HandoverKind.Import && paths.HostAccepts(plan)
                            ? service.FindListeners(plan)
                            : null
                    )
                );
            }
            catch
            {
                guest.Leave(application);
                throw;
            }
            Run(info);
        }
        return info;
    }

    /// <summary>Holds the clients of unfinished handovers again. Call it before the first routes are applied.</summary>
    public void Recover()
    {
        foreach (HandoverRecord record in table.All.Where(record => record.IsOpen))
        {
            if (!record.IsCommitted)
                table.Show(record.Info.Application, info => info with { State = HandoverStatus.Reverting, Reason = Interrupted });
            _ = guest.TryEnter(record.Info, record.HasPaused ? HandoverStage.Held : HandoverStage.Open);
            if (record is { HasPaused: true, Info.Kind: not HandoverKind.Restart })
                _ = gateway.Enter(
                    record.Key,
                    holds: true,
                    stops: record is not { IsCommitted: true, Info.Kind: HandoverKind.Import }
                );
        }
    }

    /// <summary>Finishes or reverts them.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            foreach (HandoverRecord record in table.All.Where(record => record.IsOpen && _runner.Find(record.Info.Id) is null))
                Run(record.Info);
        }
    }

    /// <summary>Pauses all handovers; the next daemon goes on with them.</summary>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    private void Run(HandoverInfo info) =>
        _runner.Start(info.Id, new HandoverOperation(info.Application, createSteps(info.Kind), table, guest, clock));

    private void Store(string application, IReadOnlyDictionary<string, string>? values, bool isSecret)
    {
        foreach ((string name, string value) in values ?? new Dictionary<string, string>())
            settings.Set(application, name, new SetSettingRequest(value, isSecret));
    }
}

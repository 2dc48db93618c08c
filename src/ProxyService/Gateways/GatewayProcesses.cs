using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Gateways;

/// <summary>
/// The gateways' processes: one an application that has a version which is wished to run and has a gateway section. They outlive
/// the daemon, as guests do.
/// </summary>
/// <remarks>A node that runs no gateways has no options and no starter.</remarks>
internal sealed class GatewayProcesses(
    VersionTable versions,
    ReleaseStore store,
    SettingStore settings,
    GatewayFolders folders,
    GatewayStore records,
    GatewayCertificates certificates,
    TimeProvider clock,
    ILogger<GatewayProcesses> log,
    GatewayProcessOptions? options = null,
    GatewayStarter? starter = null
) : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, GatewayOperation> _gateways = new(StringComparer.Ordinal);
    private readonly OperationRunner<string, GatewayOperation> _runner = new(clock, log);
    private readonly OperationRunner<NodeProcess, GatewayEnd> _ends = new(clock, log);
    private readonly ConcurrentDictionary<string, long> _asked = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private ITimer? _timer;

    /// <summary>Raised when <see cref="FaultOf"/> may have another result. Handlers must return at once.</summary>
    public event Action? Changed;

    /// <summary>Every application's gateway, by name.</summary>
    public IReadOnlyList<GatewayInfo> All =>
        [
            .. _gateways
                .Values.Where(gateway => !gateway.IsOver)
                .Select(gateway => gateway.Info)
                .OrderBy(info => info.Application, StringComparer.Ordinal),
        ];

    /// <summary>Every process of them, those that finish what they have included.</summary>
    public IReadOnlyList<int> Processes => [.. records.All.Select(record => record.Process.Id)];

    /// <summary>Resumes the operations of the last daemon, and begins to start what is missing.</summary>
    public void Start()
    {
        if (options is null)
            return;
        lock (_lock)
        {
            foreach (string application in records.All.Select(record => record.Spec.Application).Distinct(StringComparer.Ordinal))
            {
                Of(application).Want(Wanted(application));
                Begin(application);
            }
        }
        versions.Changed += Refresh;
        // Also sees when the program was replaced.
        _timer = clock.CreateTimer(_ => Look(), null, Interval, Interval);
        Refresh();
    }

    /// <summary>Whether a process of the application's gateway runs: one that may serve clients by routes of its own.</summary>
    public bool IsUp(string application) => _gateways.TryGetValue(application, out GatewayOperation? gateway) && gateway.IsUp;

    /// <summary>Kills the processes of a gateway that is no longer wanted, and returns whether its ports are free.</summary>
    public bool TryKill(string application)
    {
        NodeProcess[] alive =
        [
            .. from record in records.All
            where record.Spec.Application == application && record.Process.IsAlive()
            select record.Process,
        ];
        foreach (NodeProcess process in alive)
            process.Kill();
        // The operation holds the listening sockets too.
        return alive.Length == 0 && _runner.Find(application) is null;
    }

    /// <summary>Why clients cannot reach a version through its gateway; null if they can, or it has none.</summary>
    public GatewayFault? FaultOf(ReleaseKey key)
    {
        if (options is null || store.Find(key) is not { Manifest.Gateway: not null } release)
            return null;
        if (!versions.View.StateOf(key).ShallRun || Wanted(key.Application) is not { } wanted)
            return null;
        return _gateways.TryGetValue(key.Application, out GatewayOperation? gateway)
            ? gateway.FaultOf(release, wanted)
            : GatewayFault.Starting(key.Application);
    }

    /// <summary>Whether the process in use is about to give way to another, or that one does not serve yet.</summary>
    public bool IsBeingReplaced(string application) =>
        _gateways.GetValueOrDefault(application) is { IsBeingReplaced: true }
        || (
            versions.View.TrafficOf(application).Active is { } active
            && FaultOf(new(application, active)) is { Kind: GatewayFaultKind.Starting }
        );

    /// <summary>Whether the application's gateway is a program of one of its releases.</summary>
    public bool IsProgram(string application) =>
        _gateways.TryGetValue(application, out GatewayOperation? gateway) && gateway.Info.Program is not null;

    /// <summary>Where the application's HTTP gateway answers the daemon.</summary>
    public string Socket(string application) => folders.SocketOf(application);

    /// <summary>The gateway that a process belongs to; null when it is no gateway.</summary>
    public GatewayRecord? RecordOf(int process)
    {
        string groups = "";
        try
        {
            groups = File.ReadAllText(
                string.Create(System.Globalization.CultureInfo.InvariantCulture, $"/proc/{process}/cgroup")
            );
        }
        catch (IOException)
        {
            // It has ended.
        }
        return records.All.FirstOrDefault(record =>
            record.Process.Id == process || groups.Contains(record.ControlGroup, StringComparison.Ordinal)
        );
    }

    /// <summary>A gateway uses routes.</summary>
    public void Asked(string application, long after) => _asked[application] = after;

    /// <summary>The routes that an application's gateway program uses; null when it has not said so.</summary>
    public long? UsedBy(string application) => _asked.TryGetValue(application, out long after) ? after : null;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        versions.Changed -= Refresh;
        if (_timer is not null)
            await _timer.DisposeAsync();
        // Gateways go on; the next daemon resumes their operations.
        await _runner.DisposeAsync();
        await _ends.DisposeAsync();
        foreach (GatewayOperation gateway in _gateways.Values)
            gateway.Dispose();
    }

    /// <summary>Looks at what changes without notice: the gateway's file and settings, and the length of logs.</summary>
    public void Look()
    {
        foreach (string application in _gateways.Keys)
        {
            string path = folders.LogOf(application);
            try
            {
                LogFile.Trim(path, options!.LogLimit);
            }
            catch (IOException e)
            {
                GatewayLog.NotTrimmed(log, path, e);
            }
        }
        Refresh();
    }

    private void Refresh()
    {
        lock (_lock)
        {
            IEnumerable<string> applications = versions
                .View.States.Keys.Select(key => key.Application)
                .Union(_gateways.Keys, StringComparer.Ordinal);
            foreach (string application in applications.ToArray())
            {
                GatewaySpec? wanted = Wanted(application);
                if ((wanted is not null || _gateways.ContainsKey(application)) && Of(application).Want(wanted))
                    Begin(application);
            }
        }
    }

    private GatewayOperation Of(string application) => _gateways.GetOrAdd(application, Create);

    private GatewayOperation Create(string application)
    {
        var monitor = new GatewayMonitor(application, options!, folders, certificates, clock, Notify);
        return new GatewayOperation(application, monitor, starter!, records, folders, options!, clock, log, End, Notify);
    }

    private void Notify() => Changed?.Invoke();

    private void Begin(string application) => _runner.Start(application, Of(application)).Wake();

    private void End(GatewayRecord record)
    {
        if (_ends.Find(record.Process) is null)
            _ends.Start(record.Process, new GatewayEnd(record, options!.Retirement, records, clock, log));
    }

    // A version whose guest has just ended, or that is being stopped, keeps the gateway: clients wait in it, or are finished
    // with.
    private GatewaySpec? Wanted(string application)
    {
        if (versions.View.TrafficOf(application).Handover is { StopsGateway: true })
            return null;
        Release[] releases =
        [
            .. versions
                .View.States.Where(version =>
                    version.Key.Application == application && version.Value is { ShallRun: true } or VersionState.Stopping
                )
                .OrderByDescending(version => version.Value.ShallRun)
                .ThenBy(version => versions.View.IsClosed(version.Key))
                .ThenByDescending(version => version.Key.Version)
                .Select(version => store.Find(version.Key))
                .OfType<Release>()
                .Where(release => release.Manifest.Gateway is not null),
        ];
        return releases.Length == 0
            ? null
            : GatewaySpec.Of(application, releases, options!.Program, settings.GatewayOf(application));
    }
}

using System.Collections.Immutable;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Drivers;
using VersionManager.Guests.Drivers.Namespace;
using VersionManager.Guests.Drivers.Uml;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Links;
using VersionManager.Guests.Model;
using VersionManager.Guests.Recovery;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.Storage;

namespace VersionManager.Guests;

/// <summary>
/// The guests of this node. They outlive the daemon, and the next one takes them over (<see cref="RecoverAsync"/>).
/// </summary>
public sealed class GuestManager : IAsyncDisposable
{
    private readonly GuestOptions _options;
    private readonly ImmutableDictionary<Isolation, IGuestDriver> _drivers;
    private readonly ToolRunner _tools;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly GuestTable _table;
    private readonly GuestCommands _commands;
    private readonly GuestLinks _links;
    private readonly HostAccess _access;
    private readonly string _address;
    private readonly GuestSupervisor _supervisor;
    private readonly GuestStarter _starter;

    /// <summary>Makes a manager that knows no guest until <see cref="RecoverAsync"/>.</summary>
    /// <param name="options">Where guests' files are, and their limits.</param>
    /// <param name="network">The host's address and uplink.</param>
    /// <param name="tools">Runs the node's tools.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">The log.</param>
    /// <param name="files">Is told what happens to the file in which guests are remembered.</param>
    public GuestManager(
        GuestOptions options,
        NodeNetwork network,
        ToolRunner tools,
        TimeProvider time,
        ILogger<GuestManager> log,
        IStateObserver files
    )
    {
        _options = options;
        _tools = tools;
        _time = time;
        _log = log;
        _table = new GuestTable(options, network, time, files);
        _commands = new GuestCommands(options, time);
        _links = new GuestLinks(tools, time);
        _access = new HostAccess(options, network.Address);
        _address = network.Address.ToString();
        IGuestDriver[] drivers = [new NamespaceDriver(options, tools, time), new UmlDriver(options, tools)];
        _drivers = drivers.ToImmutableDictionary(d => d.Isolation);
        _supervisor = new GuestSupervisor(options, _table, _drivers, _commands, time, log);
        _starter = new GuestStarter(options, _table, _drivers, _supervisor, _commands, _links, _access, tools, time, log);
        if (options.Grants is { } grants)
            grants.Changed += () => ForeignFolders.Cover(options, _table.Guests);
    }

    /// <summary>A guest has ended that nobody told to end; its <see cref="Guest.Reason"/> says why. It stays listed as failed
    /// until it is stopped or booted again.</summary>
    public event Action<Guest>? Failed
    {
        add => _supervisor.Failed += value;
        remove => _supervisor.Failed -= value;
    }

    /// <summary>A guest's worker has exited with this status, and its agent restarts it.</summary>
    public event Action<Guest, int>? WorkerCrashed;

    /// <summary>The list of guests, or the state of one, has changed.</summary>
    public event Action? Changed
    {
        add => _table.Changed += value;
        remove => _table.Changed -= value;
    }

    /// <summary>Every guest, failed ones included.</summary>
    public IReadOnlyList<Guest> Guests => _table.Guests;

    /// <summary>The isolations that this node can run: their tools are installed, and the processor can run them.</summary>
    public IReadOnlyList<Isolation> Isolations =>
        [
            .. _drivers
                .Values.Where(d => d.Tools.All(tool => ToolRunner.TryFind(tool, out _)) && d.Obstacle is null)
                .Select(d => d.Isolation)
                .Order(),
        ];

    /// <summary>The guest of a version; null where there is none.</summary>
    public Guest? Find(string application, Version version) => _table.Find(application, version);

    /// <summary>The guest that has a private address; null where none has.</summary>
    public Guest? FindByAddress(IPAddress privateAddress) => _table.FindByAddress(privateAddress);

    /// <summary>
    /// Takes over the guests of an earlier daemon. Guests that run are adopted; what is left of the others is removed, and they
    /// are listed as failed. Call it once, before anything else.
    /// </summary>
    /// <exception cref="NewerStateException">A newer daemon remembered its guests.</exception>
    public async Task RecoverAsync(CancellationToken cancellation = default)
    {
        await GuestLink.PrepareNodeAsync(_tools, cancellation);
        GuestFolders.CloseState(_options);
        foreach ((_, VersionStorage storage) in VersionStorage.FindAll(Path.Combine(_options.DataFolder, "guests")))
            storage.FinishMoves();
        _table.Load();
        var recovery = new GuestRecovery(_options, _table, _access.Grant, _time, _log);
        foreach (GuestFolders unknown in await recovery.RebuildRecordsAsync(cancellation))
        {
            await _drivers[Isolation.Uml].CleanAsync(unknown, cancellation);
            await _drivers[Isolation.Namespace].CleanAsync(unknown, cancellation);
        }
        foreach (Guest guest in Guests.Where(guest => guest.State != GuestState.Failed))
            await _supervisor.AdoptAsync(guest, _address, cancellation);
    }

    /// <summary>The node's id in the names of the guests that run; null where none runs.</summary>
    /// <param name="runFolder">The folder of <see cref="GuestOptions.RunFolder"/>.</param>
    public static string? FindNodeId(string runFolder) => NamespaceDriver.FindNodeId(runFolder);

    /// <summary>Makes a guest and boots it (step 3 of the paper's upgrade).</summary>
    /// <exception cref="GuestException">The guest could not be booted, or this host cannot run such guests; nothing is left of
    /// it.</exception>
    /// <exception cref="ToolMissingException">The node lacks a tool that the isolation needs.</exception>
    public Task<Guest> BootAsync(GuestSpec spec, CancellationToken cancellation = default) =>
        _starter.BootAsync(spec, cancellation);

    /// <summary>Has the guest see that its release is there and can be started (step 4). Again is no error.</summary>
    /// <exception cref="GuestException">The release cannot be started; nothing is left of the guest.</exception>
    public Task InstallAsync(Guest guest, CancellationToken cancellation = default) => _starter.InstallAsync(guest, cancellation);

    /// <summary>Starts the application, and returns when it has run for <see cref="GuestOptions.ObservedStart"/> (step 5). Again
    /// is no error.</summary>
    /// <exception cref="GuestException">The application did not start, or ended at once; nothing is left of the
    /// guest.</exception>
    public Task StartAsync(Guest guest, CancellationToken cancellation = default) => _starter.StartAsync(guest, cancellation);

    /// <summary>Runs a command line in a guest, as the release's user: a hook.</summary>
    /// <param name="guest">A guest that has booted.</param>
    /// <param name="command">Made with <see cref="GuestCommand.Run"/>.</param>
    /// <param name="cancellation">Stops waiting; the command line runs on until its time is over.</param>
    /// <returns>How the command line ended, well or not.</returns>
    /// <exception cref="GuestException">The command line could not be started, or the guest ended meanwhile.</exception>
    public Task<CommandResult> RunAsync(Guest guest, GuestCommand command, CancellationToken cancellation = default) =>
        _commands.RunAsync(guest, command, cancellation);

    /// <summary>Ends a named command and all of its processes: they are told to end, and killed when they have not after
    /// <paramref name="grace"/>. Where no command of that name runs, nothing happens.</summary>
    /// <exception cref="GuestException">The guest does not answer, or ended meanwhile.</exception>
    public Task EndCommandAsync(Guest guest, string name, TimeSpan grace, CancellationToken cancellation = default) =>
        _commands.EndAsync(guest, name, grace, cancellation);

    /// <summary>Stops a guest, whatever it is doing: the application is told to end, and killed when it has not after
    /// <paramref name="grace"/>.</summary>
    public Task StopAsync(Guest guest, TimeSpan grace, CancellationToken cancellation = default) =>
        _supervisor.StopAsync(guest, grace, cancellation);

    /// <summary>Deletes what a version's guests have left on this node, except the operator's folders.</summary>
    /// <exception cref="GuestException">The version has a guest.</exception>
    public void DeleteState(string application, Version version)
    {
        if (Find(application, version) is not null)
            throw new GuestException(ProblemCode.VersionInUse, $"{application} {version} has a guest. Stop it first.");
        GuestFolders.StorageOf(_options, application, version).Delete();
    }

    /// <summary>Deletes the configuration and the logs of a pooler that has no guest.</summary>
    public void ForgetPooler(string name)
    {
        Launch.PoolerFolder.Empty(_options.RunFolder, name);
        Kernel.Files.FolderTree.Delete(GuestFolders.Versions(_options, PoolerName.Of(PoolerName.ApplicationOf(name))));
    }

    /// <summary>Whether a version has state folders on this node.</summary>
    public bool HasState(string application, Version version) =>
        Directory.Exists(GuestFolders.State(_options, application, version, 0));

    /// <summary>
    /// Reads back what the node holds for guests' links, and puts back what another program removed or changed. A guest whose
    /// link is gone is cut off for good: it is ended, and fails. Not for calls at the same time.
    /// </summary>
    /// <returns>What was put back, each as operators know it; empty where all was well.</returns>
    /// <exception cref="ToolException">A tool refused: it is tried again with the next call.</exception>
    public Task<IReadOnlyList<string>> RepairLinksAsync(CancellationToken cancellation = default) =>
        _links.RepairAsync(Guests, guest => _supervisor.CleanAsync(guest, cancellation), cancellation);

    /// <summary>The file of what a version's application writes to standard output and error; it outlasts the guest.</summary>
    public string LogPath(string application, Version version) => new GuestFolders(_options, application, version, Slot: 0).Log;

    /// <summary>Keeps every guest's log within its limit; call it now and then.</summary>
    public void TrimLogs() => GuestLogs.Trim(Guests, _options.LogLimit, _log);

    /// <summary>Sets a guest's share of processor and disk time, in percent of the default weight.</summary>
    /// <exception cref="IOException">The kernel refuses it, or the guest has just stopped.</exception>
    public void SetWeight(Guest guest, int percent) => ControlGroup.SetWeight(ControlGroup.Of(_options, guest.Slot), percent);

    /// <summary>Stops watching the guests, which go on; the next daemon takes them over.</summary>
    public ValueTask DisposeAsync() => _supervisor.DisposeAsync();

    internal void ReportWorkerCrash(Guest guest, int status) => WorkerCrashed?.Invoke(guest, status);

    internal void Report(Guest guest, GuestStage stage) => _starter.Report(guest, stage);
}

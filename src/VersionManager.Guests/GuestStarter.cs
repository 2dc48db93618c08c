using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Drivers;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests;

/// <summary>Boots guests, and has them install and start their applications. A step that fails leaves nothing behind.</summary>
internal sealed class GuestStarter(
    GuestOptions options,
    GuestTable table,
    IReadOnlyDictionary<Isolation, IGuestDriver> drivers,
    GuestSupervisor supervisor,
    GuestCommands commands,
    GuestLinks links,
    HostAccess access,
    ToolRunner tools,
    TimeProvider time,
    ILogger log
)
{
    private readonly AgentFile _agent = new(options);

    /// <inheritdoc cref="GuestManager.BootAsync"/>
    public async Task<Guest> BootAsync(GuestSpec spec, CancellationToken cancellation)
    {
        IGuestDriver driver = drivers[spec.Isolation];
        if (driver.Obstacle is { } obstacle)
            throw new GuestException(ProblemCode.IsolationUnsupported, obstacle);
        foreach (string tool in driver.Tools)
            ToolRunner.Find(tool);
        // An operator may have chosen another isolation than the release's.
        if (
            spec is
            {
                Isolation: Isolation.Uml,
                Manifest: { ProgramArchive: not null }
                    or { HostPorts.Count: > 0 }
                    or { Cpus: not null }
                    or { LoopbackClients: true }
            }
        )
            throw new GuestException(
                ProblemCode.IsolationUnsupported,
                $"{spec.Application} {spec.Version} has 'root', 'usr', 'cpus', 'hostPorts' or 'loopbackClients' in release.json, "
                    + "which need the isolation 'namespace'."
            );
        await ReleaseRoot.UnpackAsync(spec, tools, options.UnpackTimeout, cancellation);
        HostUser user = ReleaseRoot.RequireUser(spec, options);
        Guest guest = await AddAsync(access.Grant(spec));
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellation, guest.Stopping.Token);
        long start = time.GetTimestamp();
        // Whoever stops the guest meanwhile cancels this boot, and then waits for the gate.
        await guest.Gate.WaitAsync(CancellationToken.None);
        try
        {
            await driver.CleanAsync(guest.Folders, both.Token);
            ReleaseRoot.DeleteLegacy(spec);
            HostFolders.Check(guest, spec.Predecessor);
            if (spec.IsOneOff)
                RequireUnusedState(guest);
            guest.HiddenDataWarning = HiddenData.Check(guest);
            await StateSeeder.SeedAsync(guest, user, tools, both.Token);
            guest.Folders.Create(spec.Manifest, user);
            _agent.Place();
            HostFolders.CreateSocketFolders(guest, user);
            PoolerFolder.Create(guest, user);
            ScratchFolders.Create(guest, user);
            LogFile.Begin(guest.LogPath, options.LogLimit);
            guest.LogStart = new FileInfo(guest.LogPath).Length;
            NodeProcess process = await driver.BootAsync(guest, user, both.Token);
            table.Note(guest, record => record with { Process = process });
            supervisor.Watch(guest);
            ForeignFolders.Cover(options, table.Guests);
            // The agent reports its boot over the guest's link, which passes the host's input rules.
            const string Advice = "If the host has a firewall, run the commands that Test-VmNode shows.";
            Task booted = guest.Channel.WaitForAsync(GuestStage.Booted, both.Token);
            await links.KeepWhileAsync(
                guest,
                GuestWait.BeforeEndAsync(guest, booted, options.BootTimeout, "boot", time, Advice),
                both.Token
            );
            table.Note(guest, record => record with { Stage = GuestStage.Booted });
        }
        catch (Exception error)
        {
            await supervisor.DiscardInsideGateAsync(guest);
            cancellation.ThrowIfCancellationRequested();
            throw GuestException.Of(guest, error);
        }
        finally
        {
            guest.Gate.Release();
        }
        GuestLog.Booted(log, guest.Application, guest.Version, guest.Slot, time.GetElapsedTime(start).TotalMilliseconds);
        return guest;
    }

    /// <inheritdoc cref="GuestManager.InstallAsync"/>
    public Task InstallAsync(Guest guest, CancellationToken cancellation) =>
        StepAsync(guest, GuestCommand.Install(options.StepTimeout), GuestStage.Installed, "install its release", cancellation);

    /// <inheritdoc cref="GuestManager.StartAsync"/>
    public async Task StartAsync(Guest guest, CancellationToken cancellation)
    {
        await StepAsync(
            guest,
            GuestCommand.Start(options.StepTimeout),
            GuestStage.Started,
            "start its application",
            cancellation
        );
        if (table.TryRun(guest))
            return;
        // The guest ended after its agent had said that the application runs.
        await supervisor.DiscardAsync(guest);
        throw new GuestException(ProblemCode.GuestFailed, GuestWait.WhyEnded(guest));
    }

    /// <summary>Records the stage that a guest has reached.</summary>
    public void Report(Guest guest, GuestStage stage)
    {
        guest.Channel.Report(stage);
        if (stage > guest.Stage)
            table.Note(guest, record => record with { Stage = stage });
    }

    private async Task StepAsync(Guest guest, GuestCommand command, GuestStage stage, string what, CancellationToken cancellation)
    {
        if (guest.Channel.Stage >= stage)
            return;
        try
        {
            if (stage == GuestStage.Started)
                RequireUnusedState(guest);
            CommandResult result = await commands.SendAsync(guest, command, command.Timeout, what, cancellation);
            if (result.Error is not null)
                throw new GuestException(
                    ProblemCode.GuestFailed,
                    (result.Error + " " + (stage == GuestStage.Started ? guest.LastOutput() : "")).Trim()
                );
            Report(guest, stage);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            await supervisor.DiscardAsync(guest);
            throw GuestException.Of(guest, error);
        }
    }

    private static void RequireUnusedState(Guest guest)
    {
        // A server's own lock file does not protect its data from a process in other namespaces.
        if (HostFolders.FindHostUser(guest.Folders.Storage) is { } other)
            throw new GuestException(
                ProblemCode.GuestFailed,
                $"{guest.Application} {guest.Version} was not started, because its state is in use: {other}. Stop that first."
            );
    }

    private async Task<Guest> AddAsync(GuestSpec spec)
    {
        if (table.Find(spec.Application, spec.Version) is { } before)
        {
            if (before.State != GuestState.Failed)
                throw GuestTable.Present(spec);
            await supervisor.DiscardAsync(before);
        }
        return table.Add(spec);
    }
}

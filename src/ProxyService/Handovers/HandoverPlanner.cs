using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Completes the request for a handover with its plan, or says why there can be none. It changes nothing.</summary>
internal sealed class HandoverPlanner(
    HandoverTable table,
    HostScript script,
    HostService service,
    SystemdUnits units,
    UnitComparison comparison,
    ExportedUnit exported,
    ExportedState state,
    SettingStore settings,
    FolderGrants folders,
    DataDisk disks,
    PortRegistry ports,
    ReleaseStore store,
    ReleaseAdmission admission,
    VersionTable versions,
    UpgradeTable upgrades,
    HostMembers members,
    SocketHold sockets,
    FirewallBypass firewall
)
{
    public static readonly Rule GatewayStops = Rule.Warning(
        Harm.Access,
        "The gateway stops, so the service gets its clients' X-Forwarded headers unchecked.",
        "Put a reverse proxy in front of a service that trusts them."
    );

    /// <summary>The plan to show to the operator. The release to import need not be on the node yet.</summary>
    /// <exception cref="RefusalException">The handover could not start.</exception>
    public async Task<HostPlan> PlanAsync(string application, HandoverRequest request, CancellationToken cancellation)
    {
        request = WithVersion(application, request);
        CheckIdle(application, request);
        if (request.Plan?.Unit is { } unit)
            SystemdUnits.CheckName(unit);
        if (request.Kind != HandoverKind.Import)
            await members.CheckHandoverAsync(
                store.Require(new(application, request.Version!)).Manifest,
                request.Kind,
                cancellation
            );
        HostPlan plan =
            request.Script is null || request.Kind == HandoverKind.Restart
                ? WithService(application, request)
                : await script.PlanAsync(application, request, cancellation);
        plan = await CheckAsync(application, request, plan with { Version = request.Version ?? plan.Version }, cancellation);
        RequireConsent(request, plan);
        if (request.Kind == HandoverKind.Import)
            plan = await sockets.DescribeAsync(application, plan, cancellation);
        if (FindDisk(application, request, plan) is [var disk])
            plan = plan with
            {
                Changes =
                [
                    .. plan.Changes ?? [],
                    $"Later versions keep their data in {VersionStorage.FolderOn(disk.HostPath, application)}.",
                ],
            };
        // The host itself accepts a gateway's clients.
        IEnumerable<string> forwarded = (plan.Ports ?? []).Except(request.GatewayPorts ?? []);
        return request.Kind == HandoverKind.Import
            ? await firewall.CheckAsync(request, plan, forwarded, cancellation, settings.IsUpgrade(application))
            : plan;
    }

    /// <summary>Checks a request that has its plan, just before the handover starts.</summary>
    /// <exception cref="RefusalException">It cannot start.</exception>
    public async Task<HandoverRequest> AdmitAsync(string application, HandoverRequest request, CancellationToken cancellation)
    {
        request = WithVersion(application, request);
        CheckIdle(application, request);
        Release release = store.Require(new(application, request.Version ?? throw Invalid("'version' is missing.")));
        // A release that the node would not start again must not lose its running process.
        if (request.Kind != HandoverKind.Export && await admission.FindFaultAsync(release, cancellation) is { } fault)
            throw fault;
        await members.CheckHandoverAsync(release.Manifest, request.Kind, cancellation);
        HostPlan plan = WithService(application, request) with
        {
            Version = request.Version,
            Ports = HostService.PortsOf(release.Manifest),
        };
        plan = await CheckAsync(application, request, plan, cancellation);
        RequireConsent(request, plan);
        if (request.Kind != HandoverKind.Import)
            return request with { Plan = plan with { Folders = null, Settings = null, Secrets = null } };
        admission.CheckObsolete(release.Key);
        plan = await firewall.CheckAsync(
            request,
            plan with
            {
                User = release.Manifest.UserName(),
            },
            release.Manifest.Ports.Except(release.Manifest.Gateway?.Ports ?? []),
            cancellation
        );
        FolderGrant[] grants =
        [
            .. (plan.Folders ?? []).Select(grant =>
                grant.Kind == FolderKind.State ? grant with { Version = request.Version } : grant
            ),
            .. FindDisk(application, request, plan),
        ];
        foreach (FolderGrant grant in grants)
        {
            folders.Check(application, grant);
            HostPaths.RequireTrustedLinks(grant);
        }
        return request with { Plan = plan with { Folders = grants } };
    }

    /// <exception cref="RefusalException">Another operation is using the application.</exception>
    public void CheckIdle(string application, HandoverRequest request)
    {
        TrafficRecord traffic = versions.View.TrafficOf(application);
        if (table.Find(application) is { IsOpen: true, Info: var other })
            throw Blocked($"Another handover of '{application}' is running ({other.Kind}, step {other.Step}).", other.Obstacle);
        if (traffic is { Pending: not null } or { Last.NeedsCleanup: true })
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"A cutover of '{application}' is not finished.",
                "See Get-AppTraffic."
            );
        if (traffic.Rollout is { IsOpen: true })
            throw new RefusalException(
                ProblemCode.RolloutInProgress,
                $"A rollout of '{application}' is open.",
                "See Get-AppRollout."
            );
        if (
            upgrades.All.FirstOrDefault(upgrade =>
                upgrade.IsOpen
                && upgrade.Key.Application == application
                && (request.Kind != HandoverKind.Restart || upgrade.Key.Version == request.Version)
            ) is
            { } open
        )
            throw new RefusalException(
                ProblemCode.UpgradeInProgress,
                $"{open.Key} is being started or migrated.",
                "Wait for it with Wait-AppUpgrade, or cancel it with Stop-AppUpgrade."
            );
    }

    private static void RequireConsent(HandoverRequest request, HostPlan plan)
    {
        if (Consent.Of(request.Accept).Judge(plan.Findings).Texts(Severity.Refusal) is [_, ..] refusals)
            throw Blocked(TerminalText.EscapeLine(string.Join(' ', refusals)));
    }

    private static RefusalException Blocked(string title, string? detail = null) =>
        new(ProblemCode.HandoverBlocked, title, detail);

    private static RefusalException Invalid(string title, string? detail = null) =>
        new(ProblemCode.InvalidRequest, title, detail);

    private static string? FindMountIn(IReadOnlyList<string> folders) =>
        HostMount.Paths().Except(folders).FirstOrDefault(mount => folders.Any(folder => ReleaseRules.Covers(folder, mount)));

    // A recipe checks the disk itself.
    private FolderGrant[] FindDisk(string application, HandoverRequest request, HostPlan plan) =>
        request is { Kind: HandoverKind.Import, Script: null } && disks.Find(application, plan.Folders ?? []) is { } disk
            ? [disk]
            : [];

    private HandoverRequest WithVersion(string application, HandoverRequest request)
    {
        if (
            !Enum.IsDefined(request.Kind)
            || request
                is { TimeoutSeconds: < 1 or > 3600 }
                    or { ObserveSeconds: < 0 or > 3600 }
                    or { DrainSeconds: < 0 or > 3600 }
        )
            throw Invalid("'kind' must be Import, Restart or Export, and times must be at most 3600 seconds.");
        VersionView view = versions.View;
        if (request.Kind == HandoverKind.Import)
            return view.States.Any(version =>
                version.Key.Application == application && (version.Value.ShallRun || version.Value.IsBeingStopped)
            )
                ? throw Blocked($"This node runs '{application}' already.", "Stop its versions, or import under another name.")
                : request;
        TrafficRecord traffic = view.TrafficOf(application);
        var key = new ReleaseKey(
            application,
            request.Version
                ?? traffic.Active
                ?? throw new RefusalException(ProblemCode.VersionNotFound, $"'{application}' has no active version on this node.")
        );
        if (!view.Serves(key))
            throw new RefusalException(
                ProblemCode.GuestNotFound,
                $"{key} is not running on this node.",
                "Get-AppVersion says why. New-VmGuest starts it, with the current settings."
            );
        // The next process would not be allowed to start.
        if (folders.FindHostUser(key) is { } user)
            throw Blocked($"The data of {key} is in use on the host: {user}", "Stop that program first.");
        if (request.Kind == HandoverKind.Export && (key.Version != traffic.Active || traffic.NeedsOperator))
            throw Blocked($"{key} is not the active version, so it may lack writes.");
        return request with { Version = key.Version };
    }

    // An export goes back to the service that the same version came from. Any other version gets a new unit.
    private HostPlan WithService(string application, HandoverRequest request)
    {
        HostPlan plan = request.Plan ?? new HostPlan();
        if (request.Kind == HandoverKind.Restart)
            return new HostPlan();
        if (request.Kind == HandoverKind.Import || plan is not ({ Unit: null, Stop: null, Start: null } or { WritesUnit: true }))
            return plan;
        return table.OriginOf(application) is { Plan: var origin } imported && imported.Version == request.Version
            ? plan with
            {
                Unit = origin.Unit,
                Stop = origin.Stop,
                Start = origin.Start,
                Ready = origin.Ready,
                WritesUnit = null,
            }
            : exported.Plan(new ReleaseKey(application, request.Version!), plan);
    }

    private HostPlan WarnOfGateway(string application, HostPlan plan)
    {
        if (store.Require(new(application, plan.Version!)).Manifest.Gateway is null)
            return plan;
        if (settings.GatewayOf(application).Https is { } https)
            throw Blocked(
                $"The gateway of '{application}' serves HTTPS on port {https.Port}, and would stop.",
                "Move those clients first, and turn HTTPS off with Set-AppGateway."
            );
        // An imported service had no gateway before.
        return table.OriginOf(application) is null ? plan.Warn([GatewayStops.Of()]) : plan;
    }

    private async Task<HostPlan> CheckAsync(
        string application,
        HandoverRequest request,
        HostPlan plan,
        CancellationToken cancellation
    )
    {
        if (request.Kind == HandoverKind.Restart)
        {
            // A switch to another version copies its unlogged tables again.
            bool isActive = versions.View.TrafficOf(application).Active == plan.Version;
            return isActive ? plan.Warn(UnloggedTables.Check(folders.StateOf(new(application, plan.Version!)))) : plan;
        }
        if (plan is not ({ Unit: not null, Stop: null, Start: null } or { Unit: null, Stop: [_, ..], Start: [_, ..] }))
            throw Invalid(
                $"The node does not know which service of the host is meant for {application} {plan.Version}.",
                "Give either -Unit, or -StopCommand and -StartCommand."
            );
        List<UnitStatus> all = [];
        foreach (string name in plan.Units())
            all.Add(await CheckUnitAsync(application, request, name, cancellation));
        if (all is [var first, ..])
            plan = plan with { Unit = first.Id };
        plan = plan with { Confinement = null };
        if (request.Kind == HandoverKind.Import && all.Count > 0)
            plan = await CompareUnitsAsync(application, request, plan, all, cancellation);
        if (request.Kind == HandoverKind.Export)
        {
            var key = new ReleaseKey(application, plan.Version!);
            plan = await comparison.PlanExportAsync(key, request with { Plan = plan }, cancellation);
            plan = state.Plan(key, WarnOfGateway(application, plan));
        }
        if ((request.Kind == HandoverKind.Import ? plan.ImportSparePort : plan.ExportSparePort) is not null)
            ReplicaFolders.RequireFree(plan is { Unit: not null, State: [{ } path] } ? path : throw Invalid("'state' is wrong."));
        if (request.Kind == HandoverKind.Export)
            return plan;
        // A switch renames the folder, and the next boot would mount that file system into another version's.
        if (ImportedData.Of(default, plan) is { Kind: not ServerKind.Postgresql } data && FindMountIn(data.Paths) is { } mount)
            throw Blocked($"A file system is mounted at {mount}, inside the server's data folder.", "Mount it elsewhere first.");
        IReadOnlyList<string> wanted = plan.Ports ?? [];
        if (wanted.FirstOrDefault(port => !ManagedPort.TryParse(port, out _)) is { } wrong)
            throw Invalid($"'{TerminalText.EscapeLine(wrong)}' is not a port such as tcp/5432.");
        ports.CheckOwners(application, wanted.Select(ManagedPort.Parse));
        foreach (string port in HostShell.HasSystemd ? wanted : [])
            plan = (await service.FindOwnerAsync(application, port, cancellation))?.Check(plan) ?? plan;
        return wanted.Count > 0 && service.FindListener(wanted) is null
            ? throw Blocked(
                $"No program of the host listens on {string.Join(", ", wanted)} at the node's address or at 127.0.0.1.",
                "Start the service first, or correct the release's ports."
            )
            : plan;
    }

    private async Task<UnitStatus> CheckUnitAsync(
        string application,
        HandoverRequest request,
        string name,
        CancellationToken cancellation
    )
    {
        SystemdUnits.CheckName(name);
        UnitStatus unit = await units.ReadAsync(application, name, cancellation);
        if (!unit.Id.EndsWith(".service", StringComparison.Ordinal))
            throw Invalid($"{name} is not a service unit.");
        if (request.Kind == HandoverKind.Import && unit.State != "active")
            throw Blocked(
                unit["LoadState"] == "loaded" ? $"{unit.Id} is {unit.State}. Start it first." : $"The host has no unit {unit.Id}."
            );
        bool standsIn = StandInUnits.Stands(unit.Id);
        if (
            standsIn
            && (request.Kind == HandoverKind.Import || table.OriginOf(application)?.Plan.Units().Contains(unit.Id) != true)
        )
            throw Blocked($"{unit.Id} is imported already.", "Get-AppVersion shows its application.");
        if (request.Kind == HandoverKind.Export && !standsIn && unit.State is not ("inactive" or "failed"))
            throw Blocked($"{unit.Id} is {unit.State}, so it serves other data. Stop it first.");
        if (unit["TriggeredBy"].Contains(".socket", StringComparison.Ordinal))
            throw Blocked($"{unit.Id} gets its sockets from {unit["TriggeredBy"]}, and a guest cannot.");
        if (request.Kind == HandoverKind.Import && unit.FindRestartObstacle() is { } obstacle)
            throw Blocked($"{unit.Id} has {obstacle}, so a failed import could not start it again.", "Change the unit first.");
        return unit;
    }

    private Task<HostPlan> CompareUnitsAsync(
        string application,
        HandoverRequest request,
        HostPlan plan,
        List<UnitStatus> all,
        CancellationToken cancellation
    )
    {
        // In the pause, clients would wait until the timeout for that process to exit.
        if (UnitStatus.FindOtherUser(all, plan.Folders ?? []) is { } other)
            throw Blocked(
                $"{plan.Unit} shares its data folder: {other}.",
                "Stop that program, or give each server a folder of its own."
            );
        bool hasRecipe = request.Script is not null && plan.Recipe != ServerKind.Service;
        return comparison.PlanImportAsync(application, plan, all, hasRecipe, cancellation);
    }
}

using System.Diagnostics;
using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Carries out a confirmed plan. If the copy never gets the clients, it hands the server back as it was.</summary>
internal sealed class UpgradeRunner(PreparedDatabaseUpgrade prepared, FleetWork work)
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    private readonly VmNode _node = prepared.Node;
    private readonly UpgradeGoal _goal = prepared.Goal;
    private readonly string _application = prepared.Application;
    private readonly ApplicationCleanup _cleanup = new(prepared.Node, prepared.Goal, work);
    private AppHandover? _import;
    private AppCutover? _cutover;
    private AppHandover? _export;
    private IReadOnlyDictionary<string, string>? _exportVariables;

    private DatabaseUpgradePlan Plan => prepared.Plan!;

    /// <summary>Returns null if the host must be planned again.</summary>
    public async Task<DatabaseUpgrade?> RunAsync()
    {
        var clock = Stopwatch.StartNew();
        foreach (UpgradeStep step in prepared.Steps)
        {
            try
            {
                work.Output.WriteVerbose($"{_node.Name}: step {step}, after {clock.Elapsed.TotalSeconds:0.0} s.");
                await RunAsync(step).ConfigureAwait(false);
            }
            catch (Exception error) when (step <= UpgradeStep.Switch && IsDefinite(error))
            {
                await TryHandBackAsync(step).ConfigureAwait(false);
                throw;
            }
            catch (Exception error) when (step > UpgradeStep.Switch && IsDefinite(error))
            {
                work.Output.WriteWarning($"{_node.Name}: {prepared.Wanted} has the clients. Run the command again to finish.");
                throw;
            }
        }
        return prepared.Plan is null ? null : Summarize();
    }

    // After any other error, the node may still be working on the step.
    private static bool IsDefinite(Exception error) =>
        error
            is ProblemException
                or ReleaseException
                or NodeException { IsTransient: false, Kind: not NodeErrorKind.ClientsPaused };

    private Task RunAsync(UpgradeStep step) =>
        step switch
        {
            UpgradeStep.InstallDaemon => new TemporaryDaemon(_node, work).InstallAsync(),
            UpgradeStep.Import => ImportAsync(),
            UpgradeStep.Start => StartAsync(),
            UpgradeStep.Switch => SwitchAsync(),
            UpgradeStep.Discard => _cleanup.DiscardAsync(_application, Plan.To, removeState: true),
            UpgradeStep.Export => ExportAsync(),
            UpgradeStep.CleanUp => CleanUpAsync(),
            _ => RemoveDaemonAsync(),
        };

    private Task<HostState> ReadAsync() =>
        new HostReader(_node, work).ReadIdleAsync(
            prepared.Host.Daemon == DaemonState.Permanent ? DaemonState.Permanent : DaemonState.Temporary
        );

    private async Task TryHandBackAsync(UpgradeStep failed)
    {
        try
        {
            if (failed != UpgradeStep.InstallDaemon)
                await HandBackAsync().ConfigureAwait(false);
            else if (prepared.Host.Daemon == DaemonState.Absent)
                await RemoveDaemonAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is ProblemException or NodeException)
        {
            work.Output.WriteWarning($"{error.Message} To undo the upgrade, run the command with -To {Plan.From.Major}.");
        }
    }

    private async Task HandBackAsync()
    {
        HostState host = await ReadAsync().ConfigureAwait(false);
        UpgradeApplication? server = host.Upgrades.FirstOrDefault(each => each.Name == _application && each.IsManaged);
        bool wasManaged = !prepared.Steps.Contains(UpgradeStep.Import);
        if (
            server is not null
            && (server.Active != Plan.From || prepared.Wanted == Plan.From || (wasManaged && _goal.KeepRollback))
        )
            return;
        IEnumerable<UpgradeStep> steps = server is null
            ? UpgradePlanner.Remove(host, ending: null)
            : UpgradePlanner.Continue(host, server, Plan.From, keepRollback: false);
        var back = new UpgradeRunner(prepared with { Wanted = Plan.From }, work);
        foreach (UpgradeStep step in steps)
            await back.RunAsync(step).ConfigureAwait(false);
        if (server is not null)
            work.Output.WriteHost(
                $"{_node.Name}: the upgrade is undone. Version {Plan.From} serves as before, with every write."
            );
    }

    private async Task ImportAsync()
    {
        // The releases have the server's configuration, and this folder is private.
        DirectoryInfo folder = Directory.CreateTempSubdirectory("vm-upgrade-");
        try
        {
            var record = new SetSettingRequest(JsonSerializer.Serialize(Plan with { Release = null }, HostReader.Json));
            await _node
                .Client.SetSettingAsync(_application, HostReader.PlanSetting, record, work.Cancellation)
                .ConfigureAwait(false);
            var request = new HandoverRequest(HandoverKind.Import, Plan.From, Plan: new(), Port: Plan.Port);
            PlannedHandover import = await new HandoverSurvey(_node, request, work.Cancellation)
                .ImportAsync(
                    _application,
                    UpgradeGoal.Recipe,
                    (_, _) => Path.Combine(folder.FullName, "from"),
                    _goal.ReleaseSigner
                )
                .ConfigureAwait(false);
            // Sent before the import, so that a later run needs nothing from this computer.
            PlannedHandover wanted = import with
            {
                Request = request with { Version = Plan.To, Plan = Plan.Release },
            };
            Recipe recipe = RecipeCatalog.BuiltIn.Load(UpgradeGoal.Recipe);
            var maker = new RecipeImport(recipe, wanted, Path.Combine(folder.FullName, "to"), isClustered: false)
            {
                WaitsForSwitch = true,
            };
            maker.Check();
            import.CheckRelease?.Invoke();
            await new Publication(maker.Build(_goal.ReleaseSigner, work), work)
                .SendAsync(_node, _node.Name, start: false)
                .ConfigureAwait(false);
            _import = await new HandoverDriver(work).RunAsync(import).ConfigureAwait(false);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task StartAsync()
    {
        (NodeClient client, Version version) = (_node.Client, prepared.Wanted!);
        // After the import, so that only the copy goes there.
        await client.GrantFolderAsync(_application, new(FolderKind.Disk, Plan.Disk), work.Cancellation).ConfigureAwait(false);
        await client.NewGuestAsync(new(_application, version, Isolation: null), work.Cancellation).ConfigureAwait(false);
        await new UpgradeFollower(_node, work.Output)
            .StartedAsync(_application, version, StartTimeout, work.Cancellation)
            .ConfigureAwait(false);
    }

    private async Task SwitchAsync()
    {
        var options = new CutoverOptions(_goal.MaxPause, AcceptDataLoss: false, SkipMigration: false, Exclude: [], Include: [])
        {
            Signer = _goal.RecordSigner,
            // After the export, the host's tools are the new version's.
            OmittedFinding = _goal.KeepRollback ? null : "HostClientsTooOld",
        };
        IReadOnlyList<PlannedCutover> planned = await work.RequireAsync(strict =>
                new SwitchPlanner(options, strict).PlanAsync(_application, [new NodeReference(_node)], [prepared.Wanted!])
            )
            .ConfigureAwait(false);
        _cutover = await new CutoverRunner(planned.Single(), work).RunAsync().ConfigureAwait(false);
        // The daemon refuses the next steps until the switch is cleaned up.
        await ReadAsync().ConfigureAwait(false);
    }

    private async Task ExportAsync()
    {
        var plan = new HostPlan(Variables: new Dictionary<string, string> { ["EXPORT_IN_PLACE"] = "1" });
        PlannedHandover export = await new HandoverSurvey(_node, new(HandoverKind.Export, Plan: plan), work.Cancellation)
            .ExportAsync(_application)
            .ConfigureAwait(false);
        if (export.Request.Version != prepared.Wanted)
            throw NodeErrorKind.HandoverFailed.At(_node.Name, $"another command has switched to {export.Request.Version}.");
        foreach (string warning in export.Plan.Warnings ?? [])
            work.Output.WriteWarning($"{_node.Name}: {warning}");
        _exportVariables = export.Plan.Variables;
        _export = await new HandoverDriver(work).RunAsync(export).ConfigureAwait(false);
    }

    // An application that has appeared since the plan belongs to another operator, who is about to import it.
    private async Task CleanUpAsync()
    {
        work.Output.Progress(_node.Name, "Cleaning up");
        string[] own = [_application, .. prepared.Host.Upgrades.Where(each => !each.IsManaged).Select(each => each.Name)];
        HostState host = await ReadAsync().ConfigureAwait(false);
        foreach (UpgradeApplication application in host.Upgrades.Where(each => !each.IsManaged && own.Contains(each.Name)))
            await _cleanup.RunAsync(application).ConfigureAwait(false);
    }

    // Another command may have begun to use the daemon since the plan was made.
    private async Task RemoveDaemonAsync()
    {
        NodeFacts facts = await NodeFacts.ProbeAsync(_node.Connection, work.Cancellation).ConfigureAwait(false);
        HostState host = await new HostReader(_node, work).ReadAsync(facts).ConfigureAwait(false);
        if (host is { Upgrades.Count: 0, HasOtherApplications: false })
            await new TemporaryDaemon(_node, work).RemoveAsync(facts).ConfigureAwait(false);
        else
            work.Output.WriteWarning($"{_node.Name}: the temporary daemon stays, because it has another application now.");
    }

    private DatabaseUpgrade Summarize()
    {
        Version wanted = prepared.Wanted!;
        bool isManaged = _goal.KeepRollback && Plan.From != Plan.To;
        Version other = wanted == Plan.To ? Plan.From : Plan.To;
        string[] managed =
        [
            $"Get-AppTraffic {_application} -Node {_node.Name} says whether going back is quick.",
            $"To finish, run the command again with -To {wanted.Major}, or with -To {other.Major}, and without -KeepRollback.",
        ];
        string[] installed =
            prepared.Packages.Count == 0 ? [] : [$"These packages stay installed: {string.Join(", ", prepared.Packages)}"];
        string[] advice = isManaged ? managed : Variable("EXPORT_ADVICE")?.Split('\n') ?? [];
        return new(_node.Name, Plan.Port, prepared.Serving, wanted, isManaged)
        {
            Unit = isManaged ? null : _export?.Unit ?? Plan.Unit,
            Verification = _cutover?.VerificationSummary,
            ImportPause = _import?.Pause,
            SwitchPause = _cutover?.Pause,
            ExportPause = _export?.Pause,
            Data = Variable("EXPORTED_DATA"),
            OldData = Variable("EXPORT_OLD_DATA"),
            NextSteps = new TextList<string>([.. installed, .. advice]),
        };

        string? Variable(string name) => _exportVariables?.GetValueOrDefault(name);
    }
}

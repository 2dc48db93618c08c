using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>What to do while another operator holds the lock: take it, or wait for a time and then fail.</summary>
internal sealed record LockOptions(bool Force = false, TimeSpan Timeout = default);

/// <summary>One run of a deployment file: it takes the lock, plans and applies. Disposing it releases the lock.</summary>
internal sealed class FleetDeployment(
    DesiredState file,
    ReleaseFolder release,
    RolloutAuthor author,
    IReadOnlyList<NodeReference> nodes
) : IDisposable
{
    private readonly DeploymentLock _lock = new();

    public DesiredState File => file;

    public ReleaseFolder Release => release;

    public RolloutAuthor Author => author;

    public IReadOnlyList<NodeReference> Nodes => nodes;

    public DeploymentReader Reader => field ??= new(file, nodes);

    /// <summary>Whether the operator named the version. Otherwise <see cref="ReleaseChoice"/> decides.</summary>
    public required bool HasVersion { get; init; }

    /// <summary>The options for a release that comes from the nodes.</summary>
    public required Func<ReleaseManifest, RolloutOptions> OptionsFor { get; init; }

    /// <summary>Whether an open rollout of another release is rolled back first.</summary>
    public bool ReplacesRollout { get; init; }

    public bool HasLock => _lock.IsHeld;

    public UpgradePreflight Preflight(FleetWork work) =>
        new(release, file.Options, author, work) { Hosts = file.Hosts is [] ? null : file.Hosts.Except(file.Untagged) };

    /// <summary>Plans and checks, and changes nothing. If there is something to do, it takes the lock first.</summary>
    /// <param name="locking">Null for a plan that is only shown.</param>
    /// <param name="work">The command's output and cancellation.</param>
    /// <exception cref="NodeException">The deployment cannot start. The message lists every problem.</exception>
    public async Task<PreparedDeployment> PrepareAsync(LockOptions? locking, FleetWork work)
    {
        UpgradePreflight preflight = Preflight(work);
        ObservedState observed = await ObserveAsync(preflight.InspectAsync(nodes), work).ConfigureAwait(false);
        if (await TryUseActiveReleaseAsync(observed, preflight, work).ConfigureAwait(false))
            return await PrepareAsync(locking, work).ConfigureAwait(false);
        bool mayChange =
            observed.IsLocked
            || FindAbandoned(observed) is not null
            || DeploymentPlanner.Plan(file, observed) is { Steps: [_, ..], Problems: [] };
        if (locking is not null && !HasLock && mayChange && preflight.Problems is [])
        {
            await LockAsync(observed, locking, work).ConfigureAwait(false);
            observed = await ObserveAsync(preflight.ReadAsync(nodes), work).ConfigureAwait(false);
        }
        if (await IsRestartingAsync(observed, work).ConfigureAwait(false))
        {
            work.Output.WriteHost("Waiting for a restart that an earlier run began.");
            await NodeWait
                .UntilAsync(
                    async () => await IsRestartingAsync(observed, work).ConfigureAwait(false) ? null : observed,
                    work.Cancellation
                )
                .ConfigureAwait(false);
            return await PrepareAsync(locking, work).ConfigureAwait(false);
        }
        // The deployment that this run has waited for may have changed the version.
        if (await TryUseActiveReleaseAsync(observed, preflight, work).ConfigureAwait(false))
            return await PrepareAsync(locking, work).ConfigureAwait(false);
        if (!HasVersion && release.Source is null && !ReleaseChoice.IsUsable(LocalOf(preflight), observed))
            throw new ReleaseException(
                ReleaseErrorKind.InvalidDeploymentFile,
                file.File,
                $"{file.File}: Give the version to deploy with -Version. No node that responds serves {file.Release.Application}."
            );
        if (FindAbandoned(observed) is not { } abandoned)
            return await CheckAsync(preflight, observed, work).ConfigureAwait(false);
        return await CheckAsync(preflight, observed.AfterRollback(), work).ConfigureAwait(false) with { Abandoned = abandoned };
    }

    /// <summary>Takes the lock on the nodes whose daemons respond, in the same order for every operator.</summary>
    public Task LockAsync(ObservedState observed, LockOptions options, FleetWork work)
    {
        string application = file.Release.Application;
        // Runs for different hosts of the file share its migration.
        IEnumerable<string> unselected = file.Release.MigratesOnce()
            ? file.Hosts.Except(file.Untagged).Except(nodes.Select(node => node.Name))
            : [];
        IEnumerable<VmNode?> responding = ReferencesOf(observed.Nodes.Where(node => node.Snapshot.Status is not null))
            .Select(node => NodeRegistry.Shared.Find(node.Name) ?? node.Node)
            .Concat(unselected.Select(NodeRegistry.Shared.Find).Where(node => node is { IsConnected: true }));
        if (RolloutNode.FleetToLock(application, responding, author) is not { } able)
            return Task.CompletedTask;
        RolloutFleet fleet = able with { DeploymentToken = file.Nonce };
        _lock.HasOutsiders = unselected.Any();
        return _lock.AcquireAsync(fleet, options.Force, options.Timeout, work.Output, work.Cancellation);
    }

    /// <summary>Installs the daemons of a confirmed plan, and returns the final plan, made under the lock.</summary>
    public async Task<PreparedDeployment> BeginAsync(
        PreparedDeployment prepared,
        LockOptions locking,
        InstallRequest? install,
        FleetWork work
    )
    {
        if (!HasLock && prepared.Observed.Nodes.Any(node => node.Snapshot.Status is not null))
            prepared = await PrepareAsync(locking, work).ConfigureAwait(false);
        if (prepared.Abandoned is not null)
            prepared = await AbandonedRollout.ReplaceAsync(this, locking, work).ConfigureAwait(false);
        if (install is not null && ReferencesOf(prepared.Plan.NodesOf(DeploymentAction.InstallDaemon)) is [_, ..] bare)
        {
            IEnumerable<NodeState> members = prepared.Observed.Nodes.Where(node => node.Snapshot.Status is not null);
            await install.InstallAsync(bare, [.. ReferencesOf(members).Except(bare)], work).ConfigureAwait(false);
            work.Output.WriteHost($"Installed the daemon on {NodeNames.Of(bare)}.");
            // The new daemons must grant the lock too.
            await _lock.DisposeAsync().ConfigureAwait(false);
            prepared = await PrepareAsync(locking, work).ConfigureAwait(false);
        }
        return prepared;
    }

    /// <summary>Applies the final plan.</summary>
    public Task<AppRollout> ApplyAsync(PreparedDeployment prepared, DriverSettings settings, FleetWork work) =>
        new DeploymentActions(this, prepared, settings with { DeploymentToken = file.Nonce }, work).RunAsync();

    public void Dispose()
    {
        _lock.DisposeAsync().AsTask().GetAwaiter().GetResult();
        Reader.Dispose();
    }

    public NodeReference[] ReferencesOf(IEnumerable<NodeState> some) =>
        [.. nodes.IntersectBy(some.Select(node => node.Name), node => node.Name)];

    public Task<ObservedState> ObserveAsync(FleetWork work) => ObserveAsync(Preflight(work).ReadAsync(nodes), work);

    private async Task<ObservedState> ObserveAsync(Task<FleetSnapshot> fleet, FleetWork work) =>
        await Reader.ReadAsync(await fleet.ConfigureAwait(false), work).ConfigureAwait(false);

    private async Task<PreparedDeployment> CheckAsync(UpgradePreflight preflight, ObservedState observed, FleetWork work)
    {
        DeploymentPlan plan = DeploymentPlanner.Plan(file, observed);
        NodeState[] upgrading = plan.NodesOf(DeploymentAction.RollOut);
        preflight.Problems.AddRange(plan.Problems);
        preflight.AddFindings(plan.Findings);
        if (
            plan.Steps.Any(step =>
                step.Action is DeploymentAction.RollOut or DeploymentAction.Start or DeploymentAction.GrantFolders
            )
        )
            preflight.AddFindings(await CheckFoldersAsync(observed, work).ConfigureAwait(false));
        preflight.SettingsRevision = plan.SettingsRevision;
        if (release.Source is not null && upgrading.Length > 0)
            preflight.Problems.Add($"Not all nodes run {file.Name}, and the folder lacks that release. Use -Version.");
        else if (upgrading.Length > 0 && observed.RolledBackFrom(file.Release.Version) is not null)
            work.Output.WriteHost($"{file.Name} was rolled back, and this deploys it again.");
        else if (upgrading.Length > 0 && !HasVersion)
            work.Output.WriteHost($"Without -Version, this deploys the folder's release, {file.Name}.");
        IEnumerable<NodeState> serving = observed.Nodes.Where(node => node.Snapshot.Active is not null);
        await StorageWarning
            .WriteAsync(work, ReferencesOf(serving.Except(upgrading)), file.Release.Application)
            .ConfigureAwait(false);
        if (plan.Fleet.Nodes.Count > 0)
            return new(observed, plan, await preflight.CheckAsync(plan.Fleet, nodes).ConfigureAwait(false));
        preflight.Require([]);
        return new(observed, plan, null);
    }

    private Task<Contracts.Findings.Finding[]> CheckFoldersAsync(ObservedState observed, FleetWork work) =>
        new FolderSurvey(file.Release, file.Folders, work).FindAsync(
            ReferencesOf(observed.Nodes.Where(node => node.Snapshot.Error is null)),
            from name in file.Hosts.Except(file.Untagged).Except(observed.Nodes.Select(node => node.Name))
            where NodeRegistry.Shared.Find(name) is { IsConnected: true }
            select new NodeReference(name)
        );

    private RolloutRecord? FindAbandoned(ObservedState observed) =>
        ReplacesRollout ? AbandonedRollout.Find(observed, file.Release.Version) : null;

    private LocalRelease? LocalOf(UpgradePreflight preflight) =>
        release is { Source: null, IsPlaceholder: false }
            ? new(release.Manifest.Version, UnfinishedMarker.IsIn(release.Path), preflight.IsIntact)
            : null;

    private async Task<bool> TryUseActiveReleaseAsync(ObservedState observed, UpgradePreflight preflight, FleetWork work)
    {
        LocalRelease? local = LocalOf(preflight);
        if (
            HasVersion
            || ReleaseChoice.FindSource(local, observed, file.ReplacedSecrets.Count > 0) is not { } holder
            || (release.Source is not null && holder.Snapshot.Active == file.Release.Version)
        )
            return false;
        (string application, Version active) = (file.Release.Application, holder.Snapshot.Active!);
        VmNode node = await ReferencesOf([holder])[0].ConnectAsync(work.Cancellation).ConfigureAwait(false);
        byte[] bytes = await node.Client.GetManifestAsync(application, active, work.Cancellation).ConfigureAwait(false);
        ReleaseManifest manifest = ReleaseManifestReader.Read(bytes);
        if ((manifest.Application, manifest.Version) != (application, active))
            throw NodeErrorKind.PreflightFailed.At(node.Name, $"it returned another release for {application} {active}.");
        if (local is not null && observed.RolledBackFrom(local.Version) is not null)
            work.Output.WriteWarning(
                $"{file.Name} was rolled back, so the file applies to {active}. -Version deploys the folder."
            );
        else if (local is { IsUnfinished: false } && local.Version > active)
            work.Output.WriteWarning($"The secrets are for {active}, which the nodes run. -Version deploys {file.Name}.");
        else
            work.Output.WriteHost($"Without -Version, the file applies to the nodes' release, {application} {active}.");
        release = new ReleaseFolder(release.Path, manifest, bytes, Signature: null) { Source = holder.Snapshot.Address };
        file = file with { Release = manifest, Options = OptionsFor(manifest), IsFromNodes = true };
        return true;
    }

    // Its gates may yet restore the node's settings.
    private async Task<bool> IsRestartingAsync(ObservedState observed, FleetWork work)
    {
        var survey = await work.AskAsync(
                ReferencesOf(observed.Nodes.Where(node => node.Deployment is { HasCheckpoint: true })),
                (node, timeout) => node.Client.GetHandoversAsync(timeout)
            )
            .ConfigureAwait(false);
        return survey
            .Responses.SelectMany(response => response.Value)
            .Any(handover =>
                handover.Application == file.Release.Application
                && handover is { State: HandoverStatus.Running or HandoverStatus.Reverting, Attempt: 1 }
            );
    }
}

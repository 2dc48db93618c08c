using System.Collections;
using System.Management.Automation;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Inventories;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

// Binds a deployment file to the planner, and prints its plan.
public sealed partial class InvokeAppUpgradeCommand
{
    private Deployment? _deployment;
    private NodeReference[]? _listed;
    private string? _firstSubject;
    private string[] _fromFile = [];

    /// <summary>Makes a release with this version, as the deployment file describes it. Without a version here or in the file,
    /// the file applies to the nodes' release, or to a newer one that New-AppRelease or a completed deployment has left in the
    /// folder. -UpdateSecret alone deploys no newer release.</summary>
    [Parameter(Position = 1)]
    [ValidateNotNull]
    [VersionTransformation]
    public Version? Version { get; set; }

    /// <summary>Parameters of New-AppRelease that override the deployment file's, such as @{ Label = 'a1b2c3d' }.</summary>
    [Parameter]
    [ValidateNotNull]
    public IDictionary? Release { get; set; }

    /// <summary>Secrets of the deployment file to replace with the values of $env:VM_SECRET_NAME. Otherwise, only nodes that lack
    /// a secret get it.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[]? UpdateSecret { get; set; }

    /// <summary>Hosts that were deleted from the deployment file, on which the application may stop without a prompt. Wildcards
    /// are allowed.</summary>
    [Parameter]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public string[]? RemoveNode { get; set; }

    /// <summary>With a deployment file, how long to wait for another operator's deployment to finish, 0 to 86400 seconds. By
    /// default, the command fails and changes nothing.</summary>
    [Parameter]
    [ValidateRange(0, 86400)]
    [NumberTransformation]
    public int LockTimeoutSec { get; set; }

    /// <summary>With a deployment file, first rolls back an open rollout of another release, such as one that a cancelled job has
    /// left. It needs the lock, so it does not interrupt a running command.</summary>
    [Parameter]
    public SwitchParameter ReplaceRollout { get; set; }

    private LockOptions Locking => new(TakesLock, TimeSpan.FromSeconds(LockTimeoutSec));

    // Other nodes of the session may belong to another application or environment.
    private protected override IEnumerable<NodeReference> TargetNodes =>
        _listed is null ? base.TargetNodes : Node?.SelectMany(MatchListed) ?? _listed;

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        try
        {
            if (_firstSubject is null)
                ReadDeploymentFile(_firstSubject = Subject);
            else if (Subject != _firstSubject && (_deployment is not null || DeploymentFile.Find(Subject) is not null))
                throw Refusal("a folder with a deployment file needs a command of its own.");
        }
        catch (Exception error) when (error is ReleaseException or NodeException)
        {
            ThrowTerminatingError(ErrorRecords.Of(error, Subject));
        }
        base.ProcessRecord();
    }

    private NodeException Refusal(string reason) => new(NodeErrorKind.PreflightFailed, Subject, $"Nothing was changed: {reason}");

    private void ReadDeploymentFile(string subject)
    {
        if (DeploymentFile.Find(subject) is not { } path)
        {
            if (Version is not null || Release is not null || UpdateSecret is not null || LockTimeoutSec > 0 || ReplaceRollout)
                throw Refusal(
                    $"-LockTimeoutSec, -ReplaceRollout, -UpdateSecret, -Version and -Release need a {DeploymentFile.DefaultName} "
                        + $"in '{subject}'. See New-AppDeployment."
                );
            return;
        }
        _deployment = new Deployment(new DeploymentFile(path, SessionState.Path), this);
        _deployment.Release.Override(Release ?? new Hashtable());
        Version ??= (Version?)_deployment.Release[nameof(Version)];
        if (Version is null && Release is not null)
            throw Refusal("-Release needs -Version.");
        // These are alternatives, so either one on the command line overrides both.
        _fromFile = _deployment.Rollout.ApplyDefaults(
            Retire ? [nameof(Keep), nameof(RemoveState)]
            : Keep is not null ? [nameof(Retire)]
            : []
        );
        if (_deployment.Nodes.IsPresent && Node?.All(node => node.Node is not null) != true)
            Connect(_deployment);
    }

    private void Connect(Deployment file)
    {
        SurveyResult<VmNode> hosts = ConnectVmNodeCommand.Connect(file.File, file.Nodes, this);
        if (Node is null && hosts is { Responses: [], Failures: [var first, ..] })
            ThrowTerminatingError(ErrorRecords.Of(first.Error, first.Node.Name));
        // The others count against the failure budget.
        _listed = [.. hosts.Responses.Select(host => host.Node), .. hosts.Failures.Select(host => host.Node)];
    }

    private NodeReference[] MatchListed(NodeReference given)
    {
        if (given.Node is not null || !NodeSelector.IsPattern(given.Name))
            return [given];
        NodeReference[] matches = [.. _listed!.Where(node => new NameFilter([given.Name]).Matches(node.Name))];
        if (matches.Length == 0)
            ThrowTerminatingError(
                ErrorRecords.NoNodeMatches($"No node of the deployment file matches '{given.Name}'.", given.Name)
            );
        return matches;
    }

    private void Deploy(Deployment file, NodeReference[] nodes, RolloutAuthor author)
    {
        var settings = file.ReadSettings();
        if (UpdateSecret?.FirstOrDefault(name => settings.GetValueOrDefault(name) is not { IsSecret: true }) is { } unset)
            throw Refusal($"-UpdateSecret needs {unset} in Secrets, and its value in $env:{DesiredState.SecretPrefix}{unset}.");
        using ScratchFolder? scratch = IsWhatIf ? new ScratchFolder() : null;
        var source = new DeploymentRelease(file, this, KeyFiles());
        Dictionary<string, string> folders = file.ReadFolders();
        bool keepsVersions = Keep > 0 || file.Rollout[nameof(Keep)] is > 0;
        ReleaseFolder release = Version is null
            ? source.Load()
            : source.Make(
                Version,
                scratch,
                request => Execute((_, work) => ReleaseDefaults.ApplyAsync(request, keepsVersions, nodes, work)),
                Cancellation
            );
        Execute((_, work) => Task.FromResult(work.Allows(file.Application, source.Findings)));
        string[] hosts = HostsOf(file);
        var desired = new DesiredState(
            release.Manifest,
            OptionsFor(release.Manifest),
            System.IO.Path.GetFileName(file.File.FullName),
            $"{Guid.NewGuid():N}"
        )
        {
            Settings = settings,
            ReplacedSecrets = UpdateSecret ?? [],
            Gateway = SetAppGatewayCommand.RequestOf(name => file.Gateway[name]),
            Hosts = hosts,
            Folders = folders,
            WorkerHost = file.WorkerHost,
            Untagged = [.. hosts.Where(name => !NodeSelector.HasTag(name, (string[]?)file.Rollout[nameof(Tag)]))],
            MayInstall = file.Install.IsPresent,
        };
        using var deployment = new FleetDeployment(desired, release, author, nodes)
        {
            HasVersion = Version is not null,
            OptionsFor = OptionsFor,
            ReplacesRollout = ReplaceRollout,
        };
        // Another operator's lock is taken only for a plan that has passed its checks, and was confirmed.
        PreparedDeployment prepared = Execute((_, work) => deployment.PrepareAsync(IsWhatIf || TakesLock ? null : Locking, work));
        VmNode[] connected = [.. nodes.Select(node => NodeRegistry.Shared.Find(node.Name)).OfType<VmNode>()];
        foreach (string warning in InstallDrift.Warnings(file.Install.ToArguments(), connected).Concat(prepared.Warnings))
            WriteWarning(warning);
        foreach (string note in DeploymentText.Unmanaged(desired, prepared.Observed))
            WriteHost(note);
        if (!prepared.HasWork)
        {
            MarkDeployed(deployment);
            WriteUnchanged(prepared.Upgrade!);
        }
        else if (ConfirmPlan(prepared.Heading(deployment.File), prepared.Lines(deployment.File), Force))
            Apply(deployment, prepared);
    }

    private void MarkDeployed(FleetDeployment deployment)
    {
        if (!IsWhatIf && deployment.Release.Source is null)
            UnfinishedMarker.Remove(deployment.Release.Path);
    }

    private void Apply(FleetDeployment deployment, PreparedDeployment prepared)
    {
        ConfirmDrain(prepared.Plan.NodesOf(DeploymentAction.Drain));
        InstallRequest? install = prepared.Plan.NodesOf(DeploymentAction.InstallDaemon) is []
            ? null
            : InstallVmNodeCommand.RequestOf(_deployment!.Install, this);
        prepared = Execute((_, work) => deployment.BeginAsync(prepared, Locking, install, work));
        ConfirmDrain(prepared.Plan.NodesOf(DeploymentAction.Drain));
        var driver = new DriverSettings(ApprovalTimeoutSec: ApprovalTimeoutSec);
        AppRollout result = Drive(
            "The deployment holds its position. Run it again to finish. Stop-AppRollout rolls back an open rollout.",
            (output, work) => deployment.ApplyAsync(prepared, driver with { Gates = output.Gates(Gate) }, work)
        );
        if (result.State == RolloutState.Completed)
            MarkDeployed(deployment);
        WriteSuccess(result);
    }

    // Not -Force or -Confirm:$false: an existing script with an incomplete inventory would then stop hosts.
    private void ConfirmDrain(NodeState[] deleted)
    {
        string[] asked =
        [
            .. deleted.Select(node => node.Name).Where(name => RemoveNode is null || !new NameFilter(RemoveNode).Matches(name)),
        ];
        string names = string.Join(", ", asked);
        if (asked.Length == 0)
            return;
        if (!Agrees($"The file no longer lists {names}. Stop the application there? Its data stays."))
            throw Refusal($"the file no longer lists {names}. To stop the application there, add -RemoveNode {names}.");
        RemoveNode = [.. RemoveNode ?? [], .. asked.Select(WildcardPattern.Escape)];
    }

    private bool Agrees(string question)
    {
        (bool yesToAll, bool noToAll) = (false, false);
        try
        {
            return ShouldContinue(
                Contracts.TerminalText.Escape(question),
                "Remove hosts",
                hasSecurityImpact: true,
                ref yesToAll,
                ref noToAll
            );
        }
        catch (Exception error) when (error is PSInvalidOperationException or System.Management.Automation.Host.HostException)
        {
            // The shell cannot prompt.
            return false;
        }
    }

    // A host that is missing from piped nodes is still in the file.
    private string[] HostsOf(Deployment file)
    {
        return [.. _listed?.Select(node => node.Name) ?? ReadHosts().Select(host => host.Name)];

        IEnumerable<InventoryHost> ReadHosts() =>
            ((string[]?)file.Nodes[nameof(ConnectVmNodeCommand.HostName)] ?? [])
                .Select(text => HostList.ParseLine(text, "Nodes"))
                .OfType<InventoryHost>()
                .Concat(
                    ((string[]?)file.Nodes[nameof(ConnectVmNodeCommand.Inventory)] ?? []).SelectMany(path =>
                        Execute((_, work) => new InventoryReader(file.File.Folder, _ => { }).ReadAsync(path, work.Cancellation))
                    )
                );
    }

    private IEnumerable<string> KeyFiles() =>
        NodeRegistry
            .Shared.Names.SelectMany(name => NodeRegistry.Shared.FindListing(name)?.Options.KeyFiles ?? [])
            .Concat(SigningKey is null ? [] : [SessionState.Path.GetUnresolvedProviderPathFromPSPath(SigningKey)]);
}

using System.Collections;
using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

// What a deployment file adds before the rollout: connecting, making the release, installing and configuring nodes.
public sealed partial class InvokeAppUpgradeCommand
{
    private Deployment? _deployment;
    private NodeReference[]? _listed;
    private string? _firstSubject;
    private string[] _fromFile = [];

    /// <summary>Makes a release with this version, as the deployment file describes it. Without a version here or in the file,
    /// the folder's existing release is rolled out.</summary>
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
            if (Version is not null || Release is not null || UpdateSecret is not null)
                throw Refusal(
                    $"-UpdateSecret, -Version and -Release need a {DeploymentFile.DefaultName} in '{subject}'. "
                        + "See New-AppDeployment."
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
            Connect(path);
    }

    private void Connect(string path)
    {
        List<ErrorRecord> errors = [];
        object[] connected = NestedCommand.Run<ConnectVmNodeCommand>(this, new() { ["HostName"] = path }, errors);
        if (connected.Length == 0 && Node is null && errors is [var first, ..])
            ThrowTerminatingError(first);
        // The others count against the failure budget.
        _listed =
        [
            .. connected.Cast<VmNode>().Select(node => new NodeReference(node)),
            .. errors.Select(error => new NodeReference((string)error.TargetObject)),
        ];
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

    private void Deploy(Deployment deployment, NodeReference[] nodes, RolloutAuthor author)
    {
        var settings = deployment.ReadSettings();
        if (UpdateSecret?.FirstOrDefault(name => settings.GetValueOrDefault(name) is not { IsSecret: true }) is { } unset)
            throw Refusal(
                $"-UpdateSecret needs {unset} in Secrets, and its value in $env:{NodePreparation.SecretPrefix}{unset}."
            );
        NodePreparation needs = Execute(
            (_, work) => NodePreparation.ReadAsync(deployment.Application, settings, UpdateSecret ?? [], nodes, work)
        );
        using ScratchFolder? scratch = IsWhatIf ? new ScratchFolder() : null;
        var source = new DeploymentRelease(deployment, this, KeyFiles());
        ReleaseFolder release = Version is null ? source.Load() : source.Make(Version, scratch, Cancellation);
        RolloutOptions options = OptionsFor(release.Manifest);
        Dictionary<string, object> gateway = deployment.Gateway.ToArguments();
        List<string> plan = [.. needs.Plan];
        if (gateway.Count > 0)
            plan.Add($"Set the gateway's {string.Join(", ", gateway.Keys)}.");
        WarnOfMissingKeys(deployment.Install, nodes);
        string rollout = $"Roll out {deployment.Application} {release.Manifest.Version}. Its plan needs the daemon.";
        if (needs.Bare.Count > 0 && !Install(deployment.Install, [.. nodes.Intersect(needs.Bare)], [.. plan, rollout]))
            return;

        PreparedUpgrade upgrade = Preflight(release, options, nodes, author);
        if (!upgrade.IsNew || upgrade.Fleet.Pending(release.Manifest.Version).Length == 0)
        {
            if (needs.Names.Any())
                WriteWarning($"Only a new rollout sets {string.Join(", ", needs.Names)}. To do so now, use Set-AppSetting.");
            RollOut(upgrade, []);
            return;
        }
        if (needs.Unreachable.Count > 0 && settings.Count + gateway.Count > 0)
            CheckUnconfigured(needs.Unreachable, upgrade.Fleet);
        RollOut(upgrade, plan, Configure);

        void Configure()
        {
            if (gateway.Count > 0)
                NestedCommand.Run<SetAppGatewayCommand>(
                    this,
                    new(gateway)
                    {
                        ["Application"] = deployment.Application,
                        ["Node"] = nodes.Except(needs.Unreachable).ToArray(),
                    }
                );
            RunWorkflow(needs.ApplyAsync);
        }
    }

    private void CheckUnconfigured(List<NodeReference> nodes, FleetSnapshot fleet)
    {
        if (fleet.Reachable.FirstOrDefault(member => nodes.Exists(node => node.Name == member.Name)) is { } returned)
            throw Refusal($"the settings of {returned} could not be read. Check them with Get-AppSetting, and try again.");
        WriteWarning(
            $"The file's settings cannot be sent to {NodeNames.Of(nodes)}. "
                + "A node that returns starts the version with the settings that it has."
        );
    }

    private IEnumerable<string> KeyFiles() =>
        NodeRegistry
            .Shared.Names.SelectMany(name => NodeRegistry.Shared.FindListing(name)?.Options.KeyFiles ?? [])
            .Concat(SigningKey is null ? [] : [SessionState.Path.GetUnresolvedProviderPathFromPSPath(SigningKey)]);

    private bool Install(ParameterSection section, NodeReference[] bare, string[] later)
    {
        string names = NodeNames.Of(bare);
        if (!section.IsPresent)
            throw Refusal($"the daemon is not installed on {names}. Add an Install section to the file, or run Install-VmNode.");
        if (!ConfirmPlan($"Install the daemon on {names}, and then", later))
            return false;
        NestedCommand.Run<InstallVmNodeCommand>(this, new(section.ToArguments()) { ["Node"] = bare });
        WriteHost($"Installed the daemon on {names}.");
        return true;
    }

    // Other applications may share an installed node, so one application's file does not replace its keys.
    private void WarnOfMissingKeys(ParameterSection install, NodeReference[] nodes)
    {
        Warn(nameof(InstallVmNodeCommand.FleetKey), node => node.FleetKeys.Count == 0);
        Warn(nameof(InstallVmNodeCommand.AllowedSigner), node => node.RequiresSignature != true);
        Warn(nameof(InstallVmNodeCommand.RequireSignedRecords), node => node.RequiresSignedRecords != true);

        void Warn(string key, Func<VmNode, bool> lacks)
        {
            string[] names =
            [
                .. nodes
                    .Select(node => node.Name)
                    .Where(name => NodeRegistry.Shared.Find(name) is { Id: not null } node && lacks(node)),
            ];
            if (LanguagePrimitives.IsTrue(install[key]) && names.Length > 0)
                WriteWarning($"Install.{key} is not in effect on {NodeNames.Of(names)}. Apply it with Install-VmNode -{key}.");
        }
    }
}

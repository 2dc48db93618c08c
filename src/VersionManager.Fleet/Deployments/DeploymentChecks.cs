using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>Finds what prevents a deployment's steps, or deserves a warning. It is pure.</summary>
internal sealed class DeploymentChecks(DesiredState file, ObservedState observed, DeploymentPlan plan, SettingChanges settings)
{
    public static readonly Rule NewHostIsEmpty = Rule.Warning(
        Harm.WrongResult,
        "No data is copied to {nodes} from the other nodes, so clients would get an empty store there.",
        "Keep the data in a database or a folder that all hosts share."
    );

    public static readonly Rule NewHostDiffers = Rule.Warning(
        Harm.WrongResult,
        "{node} would start without what other nodes have outside the file: {names}.",
        "Add that to the file, or give it to the host with Set-AppSetting, Set-AppFolder or Set-AppGateway."
    );

    public static readonly Rule WorkerRunsTwice = Rule.Warning(
        Harm.WrongResult,
        "The worker would start on {host}, but cannot be stopped on {nodes}, so jobs may run twice.",
        "Deploy again when that responds."
    );

    public IEnumerable<string> Problems()
    {
        if (!file.MayInstall && Names(plan.NodesOf(InstallDaemon)) is { } bare)
            yield return $"The daemon is not installed on {bare}. Add an Install section to the file, or run Install-VmNode.";
        foreach (string problem in OfWorkerHost())
            yield return problem;
        IEnumerable<string?> gateway = plan
            .Steps.SelectMany(step => step.Nodes)
            .Select(node => GatewaySection.FindFault(node.Gateway));
        foreach (string problem in settings.Problems().Concat(gateway.OfType<string>().Distinct()))
            yield return problem;
        if (file.Release.State.Count > 0 && Names(plan.NodesOf(Start).Where(HasOnlyOlderData)) is { } stopped)
            yield return $"The data on {stopped} is in an older version that does not run. Start that with New-VmGuest, so that "
                + "it is migrated.";
        IEnumerable<NodeState> behind = observed.Nodes.Where(node =>
            node.Snapshot.Active is { } active && active < file.Release.Version
        );
        if (Names(behind.Except(plan.NodesOf(RollOut)).Except(plan.NodesOf(Start))) is { } left)
            yield return $"An older version is active on {left}, outside the rollout of {file.Name}. Finish that if it is open, "
                + "and deploy to these nodes with -Node.";
        if (file.Release.Clustered && Names(plan.NodesOf(Drain).Where(node => node.Snapshot.LiveVersions.Any())) is { } members)
            yield return $"Stopping {members} could cost the cluster its primary or its quorum. Remove the member with the "
                + "program's own tools, and stop it with Stop-AppVersion -NotObsolete -Accept StopsApplication.";
    }

    public IEnumerable<Finding> Findings()
    {
        IEnumerable<NodeState> silent = observed.Nodes.Concat(observed.Deleted).Where(node => node.Snapshot.Error is not null);
        if (file.WorkerHost is { } host && MovesWorker && Names(silent) is { } unknown)
            yield return WorkerRunsTwice.Of(host, unknown);
        NodeState[] serving = [.. observed.Nodes.Concat(observed.Deleted).Where(node => node.Snapshot.Active is not null)];
        NodeState[] added = [.. plan.NodesOf(Start).Concat(plan.NodesOf(RollOut)).Where(IsNew)];
        // A program whose nodes talk to each other fills a new one by itself.
        bool isReplicated = file.Release.Clustered || serving.Any(node => node.Snapshot.Peers.Count > 0);
        if (file.Release.OwnsData() && serving.Length > 0 && !isReplicated && Names(added) is { } empty)
            yield return NewHostIsEmpty.Of(empty);
        foreach (NodeState node in added)
        {
            if (serving.SelectMany(NotInFile).Except(NotInFile(node)).ToArray() is [_, ..] lacking)
                yield return NewHostDiffers.Of(node, lacking);
        }

        static bool IsNew(NodeState node) =>
            node.Snapshot is { Active: null, Error: null } && !node.Snapshot.Versions.Any(known => known.HasServed);
    }

    public IEnumerable<string> Warnings()
    {
        foreach (string warning in settings.Warnings())
            yield return warning;
        if (Names(observed.Nodes.Where(node => node.Snapshot.Error is not null)) is { } down)
            yield return $"The file cannot be applied to {down}. A node that returns keeps its settings until the next run, "
                + "and starts no version that needs others.";
        foreach (NodeState node in plan.NodesOf(Drain).Where(node => node.Snapshot.Error is not null))
            yield return $"{node} is no longer in the file, but cannot be stopped. {node.Snapshot.Error} "
                + "If it still serves, connect to it and run Stop-AppVersion -NotObsolete -Accept StopsApplication.";
        IEnumerable<string> recorded = observed.Nodes.SelectMany(node => node.Record?.Hosts ?? []).Select(host => host.Name);
        if (NodeNames.Of(file.Untagged.Intersect(recorded)) is [_, ..] untagged)
            yield return $"Rollout.Tag no longer selects {untagged}. The application stays there as it is.";
        if (plan.NodesOf(Restart).Length == 0)
            yield break;
        if (observed.Latest is { IsOpen: true })
            yield return "The open rollout continues with its own settings. To replace them now, run Stop-AppRollout first.";
        if (file.Release.Ports.Count > 0)
            yield return $"A restart closes the open connections to {string.Join(", ", file.Release.Ports)}.";
        if (file.Options is { RequireApproval: true } or { SplitsClients: true } or { Shadow: not null })
            yield return "A restart has no approval, client split or shadow. To get them, deploy the change with a new version.";
    }

    private static string? Names(IEnumerable<NodeState> nodes) => NodeNames.Of(nodes) is [_, ..] names ? names : null;

    // A new host allows the worker from the start.
    private bool MovesWorker =>
        plan.NodesOf(AllowWorker).Concat(plan.NodesOf(ForbidWorker)).Any(node => !plan.NodesOf(Start).Contains(node))
        || plan.NodesOf(Start).Any(node => file.RunsWorkerOn(node.Name))
        || plan.NodesOf(RollOut).Any(node => node.Snapshot.Active is null && file.RunsWorkerOn(node.Name));

    private IEnumerable<string> OfWorkerHost()
    {
        if (file.WorkerHost is not { } host)
            yield break;
        IEnumerable<string> hosts = file.Hosts is []
            ? observed.Nodes.Select(node => node.Name)
            : file.Hosts.Except(file.Untagged);
        if (!hosts.Any(file.RunsWorkerOn))
            yield return $"WorkerHost '{host}' is not one of the file's hosts: {NodeNames.Of(hosts)}.";
        if (file.Release.Worker is null)
            yield return $"{file.Name} has no worker for WorkerHost. Add Release.Worker, and deploy a new version.";
        if (MovesWorker && hosts.Except(observed.Nodes.Select(node => node.Name)).Any())
            yield return $"The worker must stop on the other hosts before it starts on {host}. Deploy to all of them.";
    }

    private bool HasOnlyOlderData(NodeState node) =>
        node.Snapshot.Find(file.Release.Version)?.StatePath is null
        && node.Snapshot.Versions.Any(known =>
            known is { StatePath: not null, State: AppVersionState.Available or AppVersionState.Failed }
        );

    // FolderCheck finds the shared folders.
    private IEnumerable<string> NotInFile(NodeState node) =>
        settings
            .Foreign(node)
            .Concat(node.Folders.Where(folder => folder.Kind == FolderKind.Socket).Select(folder => folder.HostPath))
            .Concat(IsForeign(node, "CertificatePath") && node.Gateway.CertificatePath is not null ? ["HTTPS"] : [])
            .Concat(IsForeign(node, "TrustedProxy") && node.Gateway.TrustedProxies is [_, ..] ? ["trusted proxies"] : []);

    private bool IsForeign(NodeState node, string key) =>
        !GatewaySection.Keys(file.Gateway).Concat(node.Record?.Gateway ?? []).Contains(key);
}

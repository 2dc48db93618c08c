using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>The steps that make the nodes match a deployment file.</summary>
/// <param name="Steps">Empty if they match.</param>
/// <param name="Fleet">The nodes for the rollout's preflight checks, without the faults that the steps repair.</param>
/// <param name="Problems">Why no step may run.</param>
/// <param name="Warnings">What the operator should know.</param>
internal sealed record DeploymentPlan(
    IReadOnlyList<DeploymentStep> Steps,
    FleetSnapshot Fleet,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The harms of the steps, which need consent.</summary>
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <summary>Whether the file has folders or a worker host, without which a node must not start the version.</summary>
    public bool PreparesNodes { get; init; }

    /// <summary>The revision that the rollout requires of its nodes; null if a node needs nothing but the release.</summary>
    public string? SettingsRevision =>
        Steps
            .Where(step => step.Action == DeploymentAction.Checkpoint)
            .SelectMany(step => step.Nodes)
            .FirstOrDefault(node => node.Record.Revision is not null && (PreparesNodes || node.Record.Settings.Count > 0))
            ?.Record.Revision;

    public NodeState[] NodesOf(DeploymentAction action) =>
        [.. Steps.Where(step => step.Action == action).SelectMany(step => step.Nodes).Select(change => change.Node)];
}

/// <summary>One action on some nodes. After an interruption, the next plan has what is left.</summary>
internal sealed record DeploymentStep(DeploymentAction Action, IReadOnlyList<NodeChanges> Nodes)
{
    /// <summary>The nodes that <see cref="DeploymentAction.CopyOlderSettings"/> reads.</summary>
    public IReadOnlyList<NodeChanges> Sources { get; init; } = [];
}

internal enum DeploymentAction
{
    InstallDaemon,

    /// <summary>Grants the file's folders. Older versions get them too, so a failure does not undo this.</summary>
    GrantFolders,

    /// <summary>Stops the worker on a host that is not the file's WorkerHost.</summary>
    ForbidWorker,
    AllowWorker,

    /// <summary>Records what the file is about to add, and saves what a failure restores. Repeated with the revision, it lets the
    /// version start with the new settings.</summary>
    Checkpoint,

    /// <summary>Stores settings and gateway settings.</summary>
    Configure,
    RollOut,
    Restart,

    /// <summary>Starts the version that other nodes serve already. A rollout would withdraw it there if it failed.</summary>
    Start,

    /// <summary>Discards the checkpoint, and forgets the settings that were removed.</summary>
    Commit,

    /// <summary>Gives nodes that missed releases the plain settings of those, for a rollback.</summary>
    CopyOlderSettings,

    /// <summary>Applies -Keep or -Retire.</summary>
    CleanUp,

    /// <summary>Gives older versions the new secrets and folders, because they take over after a crash.</summary>
    RestartStandbys,

    /// <summary>Stops the application on hosts that were deleted from the file.</summary>
    Drain,

    /// <summary>Removes those hosts from the other nodes' records.</summary>
    Forget,
}

/// <summary>How a node's configuration differs from the file.</summary>
/// <param name="Node">The node.</param>
/// <param name="Set">The settings and secrets to store.</param>
/// <param name="Removed">The names of those to remove.</param>
/// <param name="Gateway">Null if the gateway's settings match.</param>
/// <param name="Record">The record that the step stores, if it stores one.</param>
internal sealed record NodeChanges(
    NodeState Node,
    Dictionary<string, SetSettingRequest> Set,
    IReadOnlyList<string> Removed,
    SetGatewayRequest? Gateway,
    DeploymentRecord Record
)
{
    public IReadOnlyList<FolderGrant> Grants { get; init; } = [];

    public bool Configures => Set.Count + Removed.Count > 0 || Gateway is not null;

    public override string ToString() => Node.Name;
}

using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>Describes a deployment's plan for operators. It names settings, and never shows a value.</summary>
internal static class DeploymentText
{
    /// <summary>One line for each kind of change, with the lines of the rollout in its place.</summary>
    public static IEnumerable<string> Lines(DesiredState file, IReadOnlyList<DeploymentStep> steps, IEnumerable<string> rollout)
    {
        var lines = from step in steps from node in step.Nodes from text in Of(file, step.Action, node) group node by text;
        return lines
            .SelectMany(same =>
                same.Key is var (before, after) ? [$"{before} {NodeNames.Of(same, int.MaxValue)}{after}."] : rollout
            )
            .DefaultIfEmpty("Record the file's hosts and the names of its settings on the nodes.");
    }

    /// <summary>The settings that the file has never had, and that therefore stay.</summary>
    public static IEnumerable<string> Unmanaged(DesiredState file, ObservedState observed) =>
        from node in observed.Nodes
        from name in new SettingChanges(file, observed.Nodes).Foreign(node)
        group node by name into same
        select $"The setting {same.Key} on {NodeNames.Of(same)} is not from the file, and stays. Remove-AppSetting removes it.";

    // The text before and after the nodes' names; null for the rollout.
    private static IEnumerable<(string, string)?> Of(DesiredState file, DeploymentAction action, NodeChanges node) =>
        action switch
        {
            InstallDaemon => [("Install the daemon on", "")],
            GrantFolders =>
            [
                .. node.Grants.Select(grant =>
                    ($"Mount the host's {grant.HostPath} at {grant.GuestPath} on", ", and create it if it is missing")
                ),
            ],
            ForbidWorker => [("Run no worker on", "")],
            AllowWorker => [("Run the worker on", "")],
            Configure => Changes(node).Select(text => ((string, string)?)text),
            RollOut or CleanUp => [null],
            Restart =>
            [
                ($"Restart {file.Name} on", ", one node at a time while its clients wait. Restore the settings if a gate fails"),
            ],
            RestartStandbys =>
            [
                ("Restart the older versions on", node.Grants is [] ? " with the new secrets" : " with the new folders"),
            ],
            Start => [($"Start {file.Name} on", "")],
            Drain when node.Node.Snapshot.Error is not null => [("Forget", ", which cannot be reached")],
            Drain => [($"Drain and stop {file.Release.Application} on", ", which the file no longer lists. Its data stays")],
            _ => [],
        };

    private static IEnumerable<(string, string)> Changes(NodeChanges node)
    {
        if (node.Gateway is { } gateway)
            yield return ("Change the gateway on", $": {GatewaySection.Describe(gateway)}");
        foreach (string name in node.Removed)
            yield return ($"Remove {name} from", "");
        foreach ((string name, var request) in node.Set)
            yield return ($"Set {(request.IsSecret ? "the secret " : "")}{name} on", "");
    }
}

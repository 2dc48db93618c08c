using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Ssh;
using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>Compares the file's folders with the nodes', and finds the files that a deployment would hide. It is pure.</summary>
internal sealed class FolderChanges(DesiredState file)
{
    public static readonly Rule FilesLeftOnHost = Rule.Warning(
        Harm.Loss,
        "The files in {path} would stay on {node}, in {hostPath}, and no other host would serve them.",
        "Copy them to the other hosts first."
    );

    private IReadOnlyList<string> Shared => file.Release.Shared ?? [];

    /// <summary>The file's folders that a node does not have yet.</summary>
    public FolderGrant[] ToGrant(NodeState node) =>
        [
            .. from wanted in file.Folders
            where SharedAt(node, wanted.Key) is not { ReadOnly: false } present || !IsAt(present, wanted.Value)
            select new FolderGrant(FolderKind.Shared, wanted.Value, wanted.Key) { Create = true },
        ];

    /// <summary>Whether a version's guest lacks one of the file's folders, now or after the changes.</summary>
    public bool IsPendingIn(AppVersionInfo? version, NodeState node) =>
        ToGrant(node).Length > 0 || version?.PendingFolders?.Any(file.Folders.ContainsKey) == true;

    public IEnumerable<string> Problems(DeploymentPlan plan, IReadOnlyList<NodeState> nodes)
    {
        foreach (string path in file.Folders.Keys)
        {
            if (file.Release.State.Append(file.Release.Path).FirstOrDefault(own => ReleaseRules.Covers(path, own)) is { } hidden)
                yield return $"The folder {path} would hide {hidden} of the release. For state, set Release.SharedState = $true.";
            else if (!Shared.Contains(path) && Shared.Except(file.Folders.Keys).Contains(file.Folders[path]))
                yield return $"Folders has {path} and {file.Folders[path]} the wrong way round. The guest's path comes first.";
            else if (!file.Release.CanMount(path))
                yield return $"The release has no folder {path} to mount over. Add it to Release.State, and use -Version.";
        }
        NodeState[] upgrading =
        [
            .. plan.NodesOf(RollOut).Concat(plan.NodesOf(Start)).Where(node => node.Snapshot.Active < file.Release.Version),
        ];
        foreach (var same in nodes.SelectMany(Losses, (node, text) => (node, text)).GroupBy(each => each.text, each => each.node))
            yield return $"{NodeNames.Of(same)}: {same.Key}";

        IEnumerable<string> Losses(NodeState node)
        {
            IEnumerable<string> losses = Replaced(node)
                .Concat(Covered(node))
                .Concat(Abandoned(node))
                .Concat(upgrading.Contains(node) ? Dropped(node) : []);
            return Blocked(node).Concat(file.Options.AcceptDataLoss ? [] : losses);
        }
    }

    public IEnumerable<string> Warnings(DeploymentPlan plan)
    {
        NodeState[] starting = [.. plan.NodesOf(RollOut), .. plan.NodesOf(Start)];
        IEnumerable<string> own = starting
            .SelectMany(node =>
                node.Folders.Where(folder =>
                    folder.Kind == FolderKind.State && folder.IsActive && SharedAt(node, folder.GuestPath ?? "") is null
                )
            )
            .Select(folder => folder.GuestPath!);
        foreach (string path in own.Intersect(Shared))
            yield return $"From now on, two versions use {path} at once. That suits uploads, but not a database's files.";
        foreach (
            string copy in plan.NodesOf(GrantFolders)
                .SelectMany(Moves)
                .Select(move => $"cp -an {ShellText.Join($"{move.Old.HostPath}/.", move.New.HostPath)}")
                .Distinct()
        )
            yield return $"Until a host restarts, its new files go to the former folder. Afterwards, run on each host: {copy}";
    }

    /// <summary>The files that the steps would lose. The rollout's preflight checks find those of its own nodes.</summary>
    public IEnumerable<Finding> Findings(DeploymentPlan plan, IReadOnlyList<NodeState> nodes)
    {
        IEnumerable<Finding> left =
            from node in plan.NodesOf(Drain)
            from folder in node.Folders
            where folder is { HasFiles: true, IsActive: true, IsGranted: false } && node.Snapshot.LiveVersions.Any()
            select FilesLeftOnHost.Of(folder.GuestPath, node, folder.HostPath);
        return left.Concat(
            UnsavedFiles.Of(
                from node in nodes.Concat(plan.NodesOf(Drain))
                from health in node.Health
                where Ends(node, health.Version)
                select (node.Name, health)
            )
        );

        // The plan for -ReplaceRollout lacks the version that is rolled back first.
        bool Ends(NodeState node, Version version) =>
            node.Snapshot.Find(version) is not { } known
            || plan.NodesOf(Drain).Contains(node)
            || (version == file.Release.Version && plan.NodesOf(Restart).Contains(node))
            || (version < file.Release.Version && plan.NodesOf(CleanUp).Concat(plan.NodesOf(Start)).Contains(node))
            || (file.IsStandby(known) && plan.NodesOf(RestartStandbys).Contains(node));
    }

    /// <summary>Finds a state folder that had files before a deployment, and that its migrate hook has left empty.</summary>
    public string? FindUncopied(NodeState before, NodeState after)
    {
        IEnumerable<string> found =
            from old in before.Folders
            from now in after.Folders
            where KeepsFiles && !file.Options.AcceptDataLoss && old.Version == before.Snapshot.Active && HasFiles(old)
            where now.Version == file.Release.Version && now.Version != old.Version && now.GuestPath == old.GuestPath
            where !HasFiles(now)
            select $"{file.Name} serves on {after} with an empty {now.GuestPath}: its migrate hook has not copied the files of "
                + $"{old.Version}. Copy them from {old.HostPath} to {now.HostPath}, and set Release.SharedState = $true.";
        return found.FirstOrDefault();
    }

    // With the other strategies, a program may rebuild its state from its peers.
    private bool KeepsFiles => file.Release.Strategy == ReleaseStrategy.Single;

    private static FolderInfo? SharedAt(NodeState node, string path) =>
        node.Folders.FirstOrDefault(folder => folder.Kind == FolderKind.Shared && folder.GuestPath == path);

    // Older daemons report only the size.
    private static bool HasFiles(FolderInfo folder) => folder.HasFiles || folder.Bytes > 0;

    private static bool IsAt(FolderInfo folder, string path) => folder.HostPath == path || folder.NamedPath == path;

    // The node would refuse these in the middle of the deployment.
    private IEnumerable<string> Blocked(NodeState node)
    {
        foreach (string path in file.Release.State.Where(path => SharedAt(node, path) is not null))
            yield return $"the versions share {path}. Set Release.SharedState = $true, or remove it with Remove-AppFolder.";
        foreach (FolderGrant grant in ToGrant(node))
        {
            if (
                node.Folders.Any(folder =>
                    folder.GuestPath == grant.GuestPath && node.Snapshot.LiveVersions.Contains(folder.Version)
                )
            )
                yield return $"{grant.GuestPath} is a running version's own state folder. First deploy with "
                    + "Release.SharedState = $true and -Keep 0, and without this entry in Folders.";
        }
    }

    private IEnumerable<(FolderInfo Old, FolderGrant New)> Moves(NodeState node) =>
        from grant in ToGrant(node)
        let present = SharedAt(node, grant.GuestPath!)
        where present is not null && !IsAt(present, grant.HostPath)
        select (present, grant);

    private IEnumerable<string> Replaced(NodeState node) =>
        from move in Moves(node)
        where move.Old.HasFiles || move.Old.IsGranted
        select $"{move.Old.GuestPath} is in {move.Old.HostPath}, and the file names {move.New.HostPath}. Name the former, or "
            + "copy its files, deploy with -AcceptDataLoss, and then copy those that have arrived meanwhile.";

    private IEnumerable<string> Covered(NodeState node) =>
        from grant in ToGrant(node)
        from outer in node.Folders
        where HasFiles(outer) && (outer.Kind == FolderKind.Shared || outer.IsActive) && SharedAt(node, grant.GuestPath!) is null
        where outer.GuestPath is { } path && path != grant.GuestPath && ReleaseRules.Covers(path, grant.GuestPath!)
        select $"{grant.GuestPath} would hide what {outer.HostPath} has at that path. Copy any such files to {grant.HostPath}, "
            + "and deploy with -AcceptDataLoss.";

    // The plan for -ReplaceRollout lacks the version that is rolled back first.
    private IEnumerable<string> Abandoned(NodeState node) =>
        from folder in node.Folders
        where KeepsFiles && folder is { Kind: FolderKind.State, IsActive: true, HasFiles: true }
        where node.Snapshot.Find(folder.Version!) is null
        select $"the rollback of {folder.Version} would leave its files behind in {folder.HostPath}. Finish its rollout, or "
            + "deploy with -AcceptDataLoss.";

    private IEnumerable<string> Dropped(NodeState node) =>
        from folder in node.Folders
        where file.Release.Scratch?.Contains(folder.GuestPath) != true
        where !Shared.Contains(folder.GuestPath) && !file.Folders.ContainsKey(folder.GuestPath ?? "")
        where
            folder.Kind == FolderKind.State
                ? folder.Version == node.Snapshot.Active && HasFiles(folder) && DropsState
                : folder is { HasFiles: true, IsActive: true, IsGranted: false }
        select $"{file.Name} would not have the files in {folder.GuestPath} ({folder.HostPath}). Add that path to Release.State"
            + $"{(Shared.Count > 0 ? "" : " with SharedState = $true")}, or deploy with -AcceptDataLoss.";

    private bool DropsState => KeepsFiles && (file.Release.Hooks.Migrate is null || file.Release.MigratesOnce());
}

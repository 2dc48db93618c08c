using VersionManager.Contracts.Control;
using VersionManager.Fleet.Rollouts;
using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>Turns a deployment file and what the nodes report into steps. It is pure.</summary>
internal sealed class DeploymentPlanner
{
    private readonly DesiredState _file;
    private readonly ObservedState _observed;
    private readonly NodeState[] _reachable;
    private readonly HostChanges _hosts;
    private readonly SettingChanges _settings;
    private readonly VersionChanges _versions;
    private readonly FolderChanges _folders;
    private readonly List<DeploymentStep> _steps = [];

    private DeploymentPlanner(DesiredState file, ObservedState observed)
    {
        (_file, _observed) = (file, observed);
        _reachable = [.. observed.Nodes.Where(node => node.Snapshot.Error is null)];
        (_hosts, _settings, _versions) = (new(file, observed.Nodes), new(file, _reachable), new(file, observed));
        _folders = new(file);
    }

    public static DeploymentPlan Plan(DesiredState file, ObservedState observed) =>
        new DeploymentPlanner(file, WithoutDeadMembers(file, observed)).Plan();

    // A dead host's version is unknown, which alone is no reason for a rollout. Without an address, it cannot be a member.
    private static ObservedState WithoutDeadMembers(DesiredState file, ObservedState observed)
    {
        if (
            observed.Latest is { IsOpen: true }
            || observed.Nodes.Any(node => node.Snapshot.Active is { } active && active != file.Release.Version)
        )
            return observed;
        return observed with
        {
            Nodes =
            [
                .. observed.Nodes.Select(node =>
                    node.Snapshot.Error is null ? node : node with { Snapshot = node.Snapshot with { Address = null } }
                ),
            ],
        };
    }

    private DeploymentPlan Plan()
    {
        var record = new DeploymentRecord(
            _hosts.Id,
            _file.File,
            [.. _file.Settings.Keys],
            GatewaySection.Keys(_file.Gateway),
            _hosts.All
        )
        {
            Version = _file.Release.Version,
            Revision = _file.Nonce,
            MissedSecrets = _settings.Missed(_observed.Nodes.Except(_reachable)),
        };
        NodeChanges[] all =
        [
            .. _reachable.Select(node => new NodeChanges(
                node,
                _settings.ToSet(node),
                _settings.ToRemove(node),
                GatewaySection.ChangeOf(_file.Gateway, node),
                record
            )
            {
                Grants = _folders.ToGrant(node),
            }),
        ];
        NodeChanges[] starting = [.. all.Where(change => _versions.Starting.Contains(change.Node.Name))];
        NodeChanges[] running = [.. all.Where(change => _versions.Runs(change.Node.Snapshot))];
        NodeChanges[] restarting = [.. running.Where(change => NeedsRestart(change.Node))];
        NodeChanges[] upgrading = [.. all.Except(starting).Except(running)];
        bool rollsOut = _versions.RollsOut;

        Add(InstallDaemon, all.Where(change => change.Node.IsBare));
        Add(GrantFolders, all.Where(change => change.Grants.Count > 0));
        // The only host with the worker keeps it until a new host is about to start, which a failed rollout prevents.
        bool movesWorkerLate =
            starting.Any(change => _file.RunsWorkerOn(change.Node.Name))
            && all.Except(starting).Count(change => change.Node.Deployment is { RunsWorker: true }) <= 1;
        if (_file.WorkerHost is not null && !movesWorkerLate)
            PlaceWorker(all, record);
        NodeChanges[] recorded = Begin(upgrading, always: rollsOut);
        Add(Configure, upgrading.Where(change => change.Configures));
        Add(Checkpoint, recorded.Where(change => change.Configures).Select(change => WithOldNames(change, _file.Nonce)));
        Add(RollOut, all.Where(change => _versions.TakesPart(change.Node.Snapshot) && rollsOut));
        Add(Commit, recorded);

        // A node gets new values just before its restart, so that a crash elsewhere does not apply them without gates.
        recorded = Begin(running, always: false);
        foreach (NodeChanges node in running)
        {
            Add(Configure, node.Configures ? [node] : []);
            Add(Checkpoint, node.Configures && recorded.Contains(node) ? [WithOldNames(node, _file.Nonce)] : []);
            Add(Restart, restarting.Contains(node) ? [node] : []);
        }
        Add(Commit, recorded);

        // By now the settings have passed the gates.
        recorded = Begin(starting, always: true);
        Add(Configure, starting.Where(change => change.Configures));
        Add(Commit, recorded);
        if (_file.WorkerHost is not null && movesWorkerLate)
            PlaceWorker(all, record);
        foreach (NodeChanges node in starting)
            Add(Start, [node]);

        if (OlderSettings.Plan(all) is { } copy)
            _steps.Add(copy);
        bool pruningWaits = _file.Options.Keep is not null && _reachable.Length < _observed.Nodes.Count;
        Add(CleanUp, _versions.CleansUp && !pruningWaits ? all : []);
        if (pruningWaits || _file.Options is { Keep: null, Retire: false })
            Add(RestartStandbys, all.Where(change => HasStaleStandby(change.Node)));
        // Until now, an older version with a job for one host could still be active.
        if (_file.WorkerHost is null)
            Add(AllowWorker, all.Where(change => change.Node.Deployment is { RunsWorker: false }));
        Add(
            Drain,
            _observed
                .Deleted.Where(_hosts.NeedsDrain)
                .Select(node => new NodeChanges(node, [], [], null, (node.Record ?? record) with { Hosts = [] }))
        );
        DeploymentRecord last = record with { Hosts = [.. _hosts.All.Except(_hosts.Deleted)] };
        Add(
            Forget,
            all.Where(change => _hosts.Deleted.Length > 0 && change.Node.Deployment is not null)
                .Select(change => change with { Record = last })
        );

        FleetSnapshot fleet = _observed.FleetOf(
            _observed
                .Nodes.Where(node => _versions.TakesPart(node.Snapshot))
                .Select(node => restarting.Any(change => change.Node == node) ? Recovered(node.Snapshot) : node.Snapshot)
        ) with
        {
            Others = [.. _observed.Nodes.Select(node => node.Snapshot).Where(node => !_versions.TakesPart(node))],
        };
        var plan = new DeploymentPlan(_steps, fleet, [], [])
        {
            PreparesNodes = _file.WorkerHost is not null || _file.Folders.Count > 0,
        };
        var checks = new DeploymentChecks(_file, _observed, plan, _settings);
        return plan with
        {
            Problems = [.. checks.Problems(), .. _folders.Problems(plan, _reachable)],
            Findings = [.. checks.Findings(), .. _folders.Findings(plan, _reachable)],
            Warnings = [.. checks.Warnings(), .. _folders.Warnings(plan)],
        };
    }

    // The other hosts' workers stop first, so that two never run together.
    private void PlaceWorker(NodeChanges[] all, DeploymentRecord record)
    {
        IEnumerable<NodeChanges> deleted = _observed
            .Deleted.Where(_hosts.NeedsDrain)
            .Select(node => new NodeChanges(node, [], [], null, record));
        Add(
            ForbidWorker,
            all.Concat(deleted)
                .Where(change => change.Node.Deployment is { RunsWorker: true } && !_file.RunsWorkerOn(change.Node.Name))
        );
        Add(
            AllowWorker,
            all.Where(change => change.Node.Deployment is { RunsWorker: false } && _file.RunsWorkerOn(change.Node.Name))
        );
    }

    private bool NeedsRestart(NodeState node) =>
        _settings.NeedsRestart(node) || _folders.IsPendingIn(node.Snapshot.Find(_file.Release.Version), node);

    private bool HasStaleStandby(NodeState node) =>
        _settings.HasStaleStandby(node)
        || node.Snapshot.Versions.Any(known => _file.IsStandby(known) && _folders.IsPendingIn(known, node));

    // The new settings may be the fix for an unhealthy version.
    private static NodeSnapshot Recovered(NodeSnapshot node) =>
        node with
        {
            Versions = [.. node.Versions.Select(known => known with { Health = null })],
        };

    // Operators may log in as different users.
    private static bool AreSame(DeploymentRecord? stored, DeploymentRecord wanted) =>
        stored is not null
        && stored.Id == wanted.Id
        && stored.Settings.ToHashSet().SetEquals(wanted.Settings)
        && stored.Gateway.SequenceEqual(wanted.Gateway)
        && stored
            .Hosts.Select(host => host with { User = null })
            .SequenceEqual(wanted.Hosts.Select(host => host with { User = null }));

    private void Add(DeploymentAction action, IEnumerable<NodeChanges> nodes)
    {
        if (nodes.ToArray() is [_, ..] some)
            _steps.Add(new DeploymentStep(action, some));
    }

    // Returns the nodes that get a checkpoint, and so need a commit.
    private NodeChanges[] Begin(NodeChanges[] nodes, bool always)
    {
        NodeChanges[] recorded =
        [
            .. nodes.Where(change =>
                change.Node.Deployment is { } stored
                && (
                    always
                    || change.Configures
                    || stored.HasCheckpoint
                    || !AreSame(stored.Record, change.Record)
                    || _reachable.Any(node => node.IsBare)
                )
            ),
        ];
        Add(Checkpoint, recorded.Select(change => WithOldNames(change, change.Configures ? null : _file.Nonce)));
        return recorded;
    }

    // Until the commit, the record has both the old and the new names, so an interrupted run leaves nothing unaccounted for.
    private static NodeChanges WithOldNames(NodeChanges change, string? revision) =>
        change with
        {
            Record = change.Record with
            {
                Settings = [.. change.Record.Settings.Union(change.Node.Record?.Settings ?? [])],
                Gateway = [.. change.Record.Gateway.Union(change.Node.Record?.Gateway ?? [])],
                Revision = revision,
            },
        };
}

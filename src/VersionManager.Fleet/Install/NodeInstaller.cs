using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Installs the daemon, and the gateway if there is one, on a node and starts the daemon. On a node that has them
/// already, it changes only what differs.</summary>
internal sealed class NodeInstaller(VmNode node, NodeSetup setup, bool installDependencies, RestartTurns turns)
{
    // Every daemon since has signatures and a fleet key. An earlier one joins its fleet only after it was replaced.
    private static readonly Version FirstWithTrust = new(0, 2, 0);

    /// <summary>Gets what the operator should know about an installation that goes on.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Installs.</summary>
    /// <param name="force">Whether a running daemon is restarted even if nothing differs.</param>
    /// <param name="report">Gets the description of each step.</param>
    /// <param name="cancellation">Stops between two steps; a new installation completes the rest.</param>
    /// <exception cref="NodeException">A step failed; the message says which and what to do.</exception>
    public async Task<NodeInstallation> InstallAsync(bool force, Action<string> report, CancellationToken cancellation)
    {
        NodeConnection connection = node.Connection;
        NodeLayout layout = connection.Layout;
        report("Examining the node");
        NodeFacts facts = await NodeFacts.ProbeAsync(connection, cancellation).ConfigureAwait(false);
        RemoteScript script = new(connection, facts, NodeErrorKind.InstallFailed);
        NodePreflight.RequireSystem(node.Name, facts);
        if (facts.IsTemporary && !setup.IsTemporary)
            throw NodeErrorKind.InstallFailed.At(
                node.Name,
                "it has the temporary daemon of Invoke-DatabaseUpgrade, which is removed at the end. Finish that upgrade first."
            );
        NodePreflight.RequirePlatform(node.Name, facts, setup.Programs);
        if (facts.DaemonSha256.Length == 0)
            await KeptData.RequireUnusedAsync(script, layout, cancellation).ConfigureAwait(false);
        facts = await InstallDependenciesAsync(facts, script, report, cancellation).ConfigureAwait(false);
        NodePreflight.RequireTools(node.Name, facts);
        DaemonService service = new(connection, facts, script);
        INodePrograms programs = facts.UsesPackage
            ? await UsePackageAsync(facts, script, cancellation).ConfigureAwait(false)
            : new CopiedPrograms(setup.Programs.For(facts)!, layout, facts, script, service);

        bool sameOperators = !await PlaceOperatorsAsync(facts, script, cancellation).ConfigureAwait(false);
        bool sameSigners = setup.Signers is null || facts.SignersSha256 == setup.Signers.Sha256;
        if (!sameSigners)
        {
            report("Copying the publishers that it trusts");
            await setup.Signers!.PlaceAsync(script, layout, cancellation).ConfigureAwait(false);
        }
        if (setup.Settings?.Coordinator is { } coordinator)
            await coordinator.PlaceFilesAsync(script, layout, cancellation).ConfigureAwait(false);
        bool sameConfiguration =
            setup.Settings is null || !await setup.Settings.StageAsync(script, layout, cancellation).ConfigureAwait(false);
        bool same = programs.AreInPlace;
        InstallAction action =
            facts.DaemonSha256.Length == 0 ? InstallAction.Installed
            : same && !sameConfiguration ? InstallAction.Configured
            : same ? InstallAction.Unchanged
            : InstallAction.Upgraded;
        bool serves =
            (facts.DaemonSha256.Length > 0 || facts.UsesPackage)
            && await new DaemonProbe(node, service).ServesAsync(cancellation).ConfigureAwait(false);
        // First, because the daemon that replaces this one has no peers without the key.
        bool hasJoined = serves && await JoinBeforeRestartAsync(report, cancellation).ConfigureAwait(false);
        if (same && !force && serves && await HasSettingsAsync(cancellation).ConfigureAwait(false))
        {
            if (!sameConfiguration)
                await script
                    .CommitAsync("writing the configuration", layout.ConfigurationPath, cancellation)
                    .ConfigureAwait(false);
            if (!sameSigners || !sameOperators || hasJoined)
                action = InstallAction.Configured;
        }
        else
        {
            FileChanges changes = await programs.StageAsync(report, cancellation).ConfigureAwait(false);
            if (!sameConfiguration)
                changes = changes with { Staged = [layout.ConfigurationPath, .. changes.Staged] };
            await PrepareAsync(script, layout, cancellation).ConfigureAwait(false);
            // A stopped daemon is started again without a check, so that it can recover from damaged state.
            bool check = serves || action == InstallAction.Installed || changes.Staged.Contains(layout.DaemonPath);
            await ActivateAsync(script, service, changes, serves, check, report, cancellation).ConfigureAwait(false);
            if (action == InstallAction.Unchanged)
                action = InstallAction.Started;
        }
        action = await CompleteAsync(action, script, report, cancellation).ConfigureAwait(false);
        return new(node.Name, action, node.DaemonVersion ?? "", node.IPAddress ?? "", service.Supervisor, programs.DaemonSha256);
    }

    private async Task<INodePrograms> UsePackageAsync(NodeFacts facts, RemoteScript script, CancellationToken cancellation)
    {
        DaemonFiles? files = setup.Programs.For(facts);
        if (setup.Programs.IsExplicit)
            throw NodeErrorKind.InstallFailed.At(
                node.Name,
                "its programs belong to the Debian package vmproxy, so nothing was changed. Omit -DaemonPath and "
                    + "-GatewayPath, and use apt-get to install another version (docs/reference/packages.md)."
            );
        if (files is not null && files.Daemon.Sha256 != facts.PackageSha256)
            Warn(
                $"{node.Name}: it runs the Debian package vmproxy, whose daemon is not this module's. Only apt-get replaces it."
            );
        PackagedPrograms programs = new(node.Connection.Layout, facts, script);
        await programs.LinkAsync(cancellation).ConfigureAwait(false);
        return programs;
    }

    /// <summary>Writes the operators' keys, and returns whether they changed.</summary>
    private async Task<bool> PlaceOperatorsAsync(NodeFacts facts, RemoteScript script, CancellationToken cancellation)
    {
        if (setup is { Operators: null, Settings.RequireSignedRecords: true } && facts.OperatorsSha256.Length == 0)
            throw script.Fault("-RequireSignedRecords needs -AllowedOperator, because the node has no operator's key yet.");
        if (setup.Operators is not { } operators || operators.Sha256 == facts.OperatorsSha256)
            return false;
        string path = node.Connection.Layout.AllowedOperatorsPath;
        await script.WriteAsync("writing the operators' keys", path, operators.Text, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Checks the staged files and starts the daemon with them. A daemon that serves waits for its turn.</summary>
    private async Task ActivateAsync(
        RemoteScript script,
        DaemonService service,
        FileChanges changes,
        bool serves,
        bool check,
        Action<string> report,
        CancellationToken cancellation
    )
    {
        NodeLayout layout = node.Connection.Layout;
        DaemonReplacement replacement = new(node, script, service, changes);
        try
        {
            if (serves)
                report("Waiting for its turn to restart");
            await (serves ? turns.RunAsync(node.Name, StartAsync, cancellation) : StartAsync()).ConfigureAwait(false);
        }
        catch (NodeException) when (node.IsConnected)
        {
            await replacement.DiscardAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        async Task StartAsync()
        {
            if (check)
            {
                report("Checking the configuration and state");
                await new DaemonCheck(node.Connection, script)
                    .RunAsync(Next(layout.DaemonPath), Next(layout.ConfigurationPath), cancellation)
                    .ConfigureAwait(false);
            }
            cancellation.ThrowIfCancellationRequested();
            report("Starting the daemon");
            await (serves ? replacement.ReplaceAsync(report) : replacement.StartAsync(cancellation)).ConfigureAwait(false);
        }

        string Next(string path) => changes.Staged.Contains(path) ? path + ".new" : path;
    }

    private async Task<NodeFacts> InstallDependenciesAsync(
        NodeFacts facts,
        RemoteScript script,
        Action<string> report,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<NodeTool> missing = NodePreflight.MissingTools(facts);
        if (!installDependencies || missing.Count == 0 || facts.PackageManager is not { } manager)
            return facts;
        IReadOnlyList<string> packages = manager.PackagesOf(missing);
        report($"Installing {string.Join(", ", packages)}");
        await script
            .RunAsync("installing packages", manager.InstallCommand(script.Sudo, packages), cancellation)
            .ConfigureAwait(false);
        return await NodeFacts.ProbeAsync(node.Connection, cancellation).ConfigureAwait(false);
    }

    // Another node that shares /etc/group with this one may be adding the group at the same moment.
    private static Task<string> PrepareAsync(RemoteScript script, NodeLayout layout, CancellationToken cancellation)
    {
        string group = WellKnown.ControlGroup,
            user = WellKnown.GatewayUser;
        return script.RunAsync(
            "adding the group, the user and the folders",
            $"n=0; until getent group {group} >/dev/null; do {script.Sudo}groupadd --system {group} 2>/dev/null || {{ n=$((n+1)); [ $n -lt 50 ] || {{ echo 'groupadd {group} fails' >&2; exit 1; }}; sleep 0.1; }}; done; "
                + $"n=0; until getent passwd {user} >/dev/null; do {script.Sudo}useradd --system --user-group --no-create-home --home-dir / --shell /usr/sbin/nologin {user} 2>/dev/null || {{ n=$((n+1)); [ $n -lt 50 ] || {{ echo 'useradd {user} fails' >&2; exit 1; }}; sleep 0.1; }}; done; "
                + $"{script.Sudo}mkdir -p {ShellText.Join(layout.StateFolder, layout.ConfigurationFolder, layout.RunFolder)}",
            cancellation
        );
    }

    /// <summary>Whether the running daemon heeds the settings that it shall have. An earlier installation may have been
    /// interrupted before the daemon's restart.</summary>
    private async Task<bool> HasSettingsAsync(CancellationToken cancellation)
    {
        if (setup.Settings is null)
            return true;
        Contracts.Control.NodeInfo info = await node.RefreshAsync(cancellation).ConfigureAwait(false);
        return setup.Settings.AreHeededBy(node.InterfaceAddress, node.IPv6Address)
            && setup.Settings.HasAdvertisedAddress(node)
            && setup.Settings.HasMetricsListener(info.MetricsListen)
            && setup.Settings.Coordinator?.IsInEffect(node) != false
            && (setup.Settings.RequireSignedRecords is not { } required || required == node.RequiresSignedRecords);
    }

    private async Task<InstallAction> CompleteAsync(
        InstallAction action,
        RemoteScript script,
        Action<string> report,
        CancellationToken cancellation
    )
    {
        await node.RefreshAsync(cancellation).ConfigureAwait(false);
        if (setup.Settings?.Coordinator is { } coordinator)
            await coordinator.RemoveUnusedFilesAsync(script, node.Connection.Layout, cancellation).ConfigureAwait(false);
        // An old daemon may ignore the file, and would go on running unsigned releases.
        if (setup.Signers is not null)
            await node.Client.RequireAsync(FirstWithTrust, cancellation).ConfigureAwait(false);
        bool hasJoined = await JoinAsync(report, cancellation).ConfigureAwait(false);
        return hasJoined && action == InstallAction.Unchanged ? InstallAction.Configured : action;
    }

    private async Task<bool> JoinBeforeRestartAsync(Action<string> report, CancellationToken cancellation)
    {
        if (setup.Keys is null)
            return false;
        await node.RefreshAsync(cancellation).ConfigureAwait(false);
        return node.FleetKeys.Count == 0
            && node.HasDaemon(FirstWithTrust)
            && await JoinAsync(report, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns whether the node has got a new certificate.</summary>
    private async Task<bool> JoinAsync(Action<string> report, CancellationToken cancellation)
    {
        if (setup.Keys is not { } keys || keys.Fingerprints.SequenceEqual(node.FleetKeys))
            return false;
        if (setup.KeepsMembership && node.FleetKeys.Count > 0)
            return false;
        report("Joining the fleet");
        await keys.JoinAsync(node, cancellation).ConfigureAwait(false);
        return true;
    }
}

using System.Globalization;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Distributions;
using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Checks the hosts, and makes a plan for each server or cluster. It changes nothing.</summary>
internal sealed class UpgradeSurvey(UpgradeGoal goal, FleetWork work)
{
    /// <summary>Returns null after it has reported why some host cannot be upgraded.</summary>
    public async Task<PreparedDatabaseUpgrade[]?> TryRunAsync(NodeReference[] nodes)
    {
        if (goal.Locks is { } locks)
        {
            Probed[]? probed = await TryEachAsync(nodes, node => node.Name, ProbeAsync).ConfigureAwait(false);
            PreparedDatabaseUpgrade[][]? locked = probed is null
                ? null
                : await TryEachAsync([probed], all => all[0].Node.Name, all => LockAsync(locks, all, nodes))
                    .ConfigureAwait(false);
            if (locked is not [[]])
                return locked?[0];
        }
        UpgradeHost[]? hosts = await TryEachAsync(nodes, node => node.Name, ReadAsync).ConfigureAwait(false);
        if (hosts is null)
            return null;
        if (hosts.Where(host => host.State.Daemon == DaemonState.Incomplete).ToArray() is [_, ..] incomplete)
            return [new(goal, incomplete, [UpgradeStep.InstallDaemon])];
        HashSet<string> managed =
        [
            .. hosts.SelectMany(host => host.State.Upgrades).Where(each => each.IsManaged).Select(each => each.Name),
        ];
        hosts = await TryEachAsync(hosts, host => host.Node.Name, host => FindServerAsync(host, managed)).ConfigureAwait(false);
        if (hosts is null)
            return null;
        UpgradeHost[][] groups = [.. hosts.GroupBy(UpgradeGroups.KeyOf).Select(group => group.ToArray())];
        return await TryEachAsync(groups, group => group[0].Node.Name, PlanAsync).ConfigureAwait(false);
    }

    // Nodes that meet share the versions of an application, so its name is unique. Files named after it sort by time.
    private static string NewName(string kind) =>
        string.Create(CultureInfo.InvariantCulture, $"{kind}-{DateTime.UtcNow:yyMMddHHmmss}{Guid.NewGuid().ToString()[..3]}");

    private async Task<TResult[]?> TryEachAsync<T, TResult>(T[] items, Func<T, string> nameOf, Func<T, Task<TResult>> survey)
        where TResult : class
    {
        var results = new TResult?[items.Length];
        await work.ForEachAsync(
                Enumerable.Range(0, items.Length),
                async index => results[index] = await survey(items[index]).ConfigureAwait(false),
                (index, error) => work.Fail(error, (error as NodeException)?.Node ?? nameOf(items[index]))
            )
            .ConfigureAwait(false);
        return results.Contains(null) ? null : [.. results.OfType<TResult>()];
    }

    private async Task<Probed> ProbeAsync(NodeReference reference)
    {
        VmNode node = await reference.ConnectAsync(work.Cancellation).ConfigureAwait(false);
        NodeFacts facts = await NodeFacts.ProbeSystemAsync(node.Connection, work.Cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        return new(node, facts);
    }

    // Returns no plan if it has all locks. Commands take them in one order, so that one of two gets all.
    private async Task<PreparedDatabaseUpgrade[]> LockAsync(UpgradeLocks locks, Probed[] all, NodeReference[] nodes)
    {
        foreach ((VmNode node, NodeFacts facts) in all.OrderBy(each => each.Node.Name, StringComparer.OrdinalIgnoreCase))
        {
            if (await locks.TryTakeAsync(node, facts, work.Cancellation).ConfigureAwait(false) is not { } holder)
                continue;
            return await FindCancelledAsync(nodes).ConfigureAwait(false) is [{ Server.Active: var active }, ..] hosts
                ?
                [
                    new(goal, hosts, [UpgradeStep.Abort])
                    {
                        Serving = active,
                        Wanted = active,
                        OtherOperator = holder,
                    },
                ]
                : throw goal.Refusal.At(node.Name, $"nothing was changed, because {UpgradeLocks.Explain(holder)}");
        }
        return [];
    }

    private async Task<UpgradeHost[]> FindCancelledAsync(NodeReference[] nodes)
    {
        try
        {
            UpgradeHost[][] servers =
            [
                .. from host in await Task.WhenAll(nodes.Select(ReadAsync)).ConfigureAwait(false)
                from upgrade in host.State.Upgrades.Where(goal.Cancels)
                group host with
                {
                    Application = upgrade.Name,
                    Plan = upgrade.Plan,
                } by upgrade.Name into server
                select server.ToArray(),
            ];
            return servers is [var only] ? only : [];
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            // The other command is installing or removing its daemon.
            return [];
        }
    }

    private async Task<UpgradeHost> ReadAsync(NodeReference node) =>
        await UpgradeHost
            .ReadAsync(await node.ConnectAsync(work.Cancellation).ConfigureAwait(false), goal, work)
            .ConfigureAwait(false);

    private async Task<UpgradeHost> FindServerAsync(UpgradeHost host, IReadOnlySet<string> managed)
    {
        string[] units = goal.Unit is null ? [] : await host.ReadUnitsAsync(goal.Unit, work.Cancellation).ConfigureAwait(false);
        if (host.FindUpgrade(units is [string id, ..] ? goal with { Unit = id } : goal, managed) is { Plan: not null } begun)
            return begun;
        host = host with { Application = NewName(goal.Service is null ? "db" : "service") };
        // The export has renamed PostgreSQL's unit, but a repeated command names the old one.
        if (
            goal.Service is null
            && units.Skip(1).Where(other => UpgradeGoal.ShareClusterName(units[0], other)).ToArray() is [string successor]
            && (goal.Suite is null || goal.Suite == host.Facts.Suite)
            && await new RecipeSurvey(host, goal with { Unit = successor }, work).RunAsync().ConfigureAwait(false)
                is { Release: null } finished
        )
            return host with { Plan = finished };
        if (goal.Suite is { } suite && suite != host.Facts.Suite)
            host = await PlanBuildAsync(host, suite).ConfigureAwait(false);
        host = host with { Plan = await new RecipeSurvey(host, goal, work).RunAsync().ConfigureAwait(false) };
        host = await FirewallSurvey.CheckAsync(host, work.Consent, work.Cancellation).ConfigureAwait(false);
        if (host is { Plan.Release: not null, State.Daemon: DaemonState.Permanent })
            await host.Node.Client.RequireImportsAsync(work.Cancellation).ConfigureAwait(false);
        if (host is not { Plan.Release: not null, State.Daemon: DaemonState.Absent })
            return host;
        IReadOnlyList<string> packages = await new TemporaryDaemon(host.Node, work).CheckAsync(host.Facts).ConfigureAwait(false);
        return host with { Packages = [.. packages, .. host.Packages] };
    }

    private async Task<UpgradeHost> PlanBuildAsync(UpgradeHost host, string suite)
    {
        DatabaseUpgradePlan present = await new RecipeSurvey(host, goal, work).RunAsync().ConfigureAwait(false);
        DebianServer server = (
            present.FromPrograms.StartsWith("/usr/", StringComparison.Ordinal)
                ? DebianServer.Of(present.Recipe, present.FromPrograms)
                : null
        )
            ?? throw host.Refuse(
                $"its server runs from {present.FromPrograms}, and not from a package. Give -To a version or a folder."
            );
        work.Output.Progress(host.Node.Name, $"Reading the package lists of {suite}");
        // The host may have no daemon yet.
        string state = host.Node.Connection.Layout.StateFolder;
        var scripts = new NodeScripts(host.Node.Connection, host.Facts.Sudo, suite, state[..state.LastIndexOf('/')]);
        string[] wanted = present.Product == "Valkey" ? ["valkey-server"] : [];
        DistributionBuild build;
        try
        {
            build = await DistributionBuild.PlanAsync(scripts, server, wanted, [], work.Cancellation).ConfigureAwait(false);
        }
        catch (NodeException error) when (error.Kind == NodeErrorKind.DistributionFailed)
        {
            throw error.Kind.At(
                host.Node.Name,
                $"-To takes a version such as 18, a folder, or a Debian release. "
                    + $"'{suite}' was taken for a release, but {error.Reason}"
            );
        }
        if (!(build.Facts.VersionOf(build.Plan.Packages[0]) > present.From))
            throw host.Refuse($"{build.Plan.Packages[0]} of '{suite}' is not newer than its {present.Product} {present.From}.");
        return host with { Build = build, Packages = build.Facts.Installed.Contains("mmdebstrap") ? [] : ["mmdebstrap"] };
    }

    // The host may have changed since the switch, so the operator sees the export's findings before confirming it.
    private async Task<PreparedDatabaseUpgrade> CheckExportAsync(PreparedDatabaseUpgrade plan)
    {
        if (plan.Steps is not ([UpgradeStep.Export, ..] or [UpgradeStep.StopOld, UpgradeStep.Export, ..]))
            return plan;
        return plan with { Hosts = await Task.WhenAll(plan.Hosts.Select(CheckAsync)).ConfigureAwait(false) };

        async Task<UpgradeHost> CheckAsync(UpgradeHost host) =>
            host.Server is { IsManaged: true }
                ? host with
                {
                    ExportWarnings = (await host.PlanExportAsync(plan.Wanted, work).ConfigureAwait(false)).Plan.Warnings ?? [],
                }
                : host;
    }

    private async Task<PreparedDatabaseUpgrade> PlanAsync(UpgradeHost[] hosts)
    {
        if (hosts[0].Server is not null)
            return await CheckExportAsync(UpgradeGroups.Continue(RestartLimit.Apply(goal, hosts[0]), hosts))
                .ConfigureAwait(false);
        hosts = UpgradeGroups.Arrange(hosts[0].Plan!.Service is null ? hosts : ServiceCluster.Join(hosts, work.Consent));
        // A cluster's release differs from that of a single server.
        if (goal.Service is null && hosts is [_, .., var lead])
        {
            DatabaseUpgradePlan shared = await new RecipeSurvey(lead, goal, work)
                .RunAsync(replicas: hosts.Length - 1)
                .ConfigureAwait(false);
            IReadOnlyList<string> warnings =
            [
                .. (shared.Release!.Warnings ?? []).Union(
                    lead.Plan!.Release!.Warnings?.Where(UpgradeGroups.HoldsForCluster) ?? []
                ),
            ];
            hosts[^1] = lead with { Plan = shared with { Release = shared.Release with { Warnings = warnings } } };
        }
        return UpgradeGroups.Begin(RestartLimit.Apply(goal, hosts[^1]), hosts);
    }

    private sealed record Probed(VmNode Node, NodeFacts Facts);
}

using VersionManager.Contracts.Control;
using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>The checked plan for one host.</summary>
/// <param name="Node">The host.</param>
/// <param name="Goal">What the operator has asked for.</param>
/// <param name="Host">What the host has reported.</param>
/// <param name="Steps">What remains to be done.</param>
internal sealed record PreparedDatabaseUpgrade(VmNode Node, UpgradeGoal Goal, HostState Host, IReadOnlyList<UpgradeStep> Steps)
{
    /// <summary>Null if the daemon of an interrupted run must be started first. The host is then planned again.</summary>
    public DatabaseUpgradePlan? Plan { get; init; }

    public string Application { get; init; } = "";

    /// <summary>The version that has the clients now.</summary>
    public Version? Serving { get; init; }

    public Version? Wanted { get; init; }

    /// <summary>The packages that the daemon needs, and that the host lacks.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>Checks a host, and changes nothing.</summary>
    /// <exception cref="NodeException">The upgrade cannot start.</exception>
    public static async Task<PreparedDatabaseUpgrade> PrepareAsync(VmNode node, UpgradeGoal goal, FleetWork work)
    {
        work.Output.Progress(node.Name, "Checking the host");
        NodeFacts facts = await NodeFacts.ProbeAsync(node.Connection, work.Cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        HostState host = await new HostReader(node, work).ReadAsync(facts).ConfigureAwait(false);
        if (host.Daemon == DaemonState.Incomplete)
            return new(node, goal, host, [UpgradeStep.InstallDaemon]);
        if (
            host.Daemon == DaemonState.Permanent
            && goal.SigningKey is null
            && (node.RequiresSignature | node.RequiresSignedRecords) == true
        )
            throw Refuse(node, "its daemon requires signatures. Give the key with -SigningKey.");
        UpgradeApplication[] managed = [.. host.Upgrades.Where(each => each.IsManaged && goal.Selects(each.Plan))];
        if (managed.Length > 1)
            throw Refuse(
                node,
                $"it is upgrading the ports {string.Join(", ", managed.Select(each => each.Plan.Port))}. Give -Port."
            );
        if (managed is [var server])
            return Continue(node, goal, host, server);

        // Nodes that meet share the versions of an application, and two operators must not overwrite each other's plans.
        string name = $"db-{Guid.NewGuid().ToString()[..6]}";
        DatabaseUpgradePlan plan = await RecipeSurvey.RunAsync(node, facts, goal, name, work.Cancellation).ConfigureAwait(false);
        UpgradeStep[] steps = [.. UpgradePlanner.Begin(host, plan, goal.KeepRollback)];
        return new(node, goal, host, steps)
        {
            Plan = plan,
            Application = name,
            Serving = plan.From,
            Wanted = plan.To,
            Packages = steps.Contains(UpgradeStep.InstallDaemon)
                ? await new TemporaryDaemon(node, work).CheckAsync(facts).ConfigureAwait(false)
                : [],
        };
    }

    /// <summary>The plan for <c>-WhatIf</c> and the prompt.</summary>
    public string Describe()
    {
        if (Plan is null)
            return $"Start the temporary daemon of an interrupted upgrade on {Node.Name}, and plan the remaining steps.";
        string server = $"PostgreSQL on {Node.Name}, port {Plan.Port}";
        string title = Serving == Wanted ? $"Finish with {server}, at {Wanted}." : $"Move {server}, from {Serving} to {Wanted}.";
        string[] lines =
        [
            title,
            .. Steps.Select(Describe).OfType<string>().Select((text, index) => $"{index + 1}. {text}"),
            .. Goal.KeepRollback ? ["The server stays managed until you run this command again."] : Array.Empty<string>(),
            .. Plan.Release?.Changes ?? [],
            .. Steps.Any(step => step is UpgradeStep.Import or UpgradeStep.Switch or UpgradeStep.Export)
                ? [Clients]
                : Array.Empty<string>(),
        ];
        return string.Join(Environment.NewLine + "  ", lines);
    }

    private const string Clients =
        "Each pause closes open connections, and new ones wait. During a restart, those to a Unix socket can fail.";

    private static PreparedDatabaseUpgrade Continue(VmNode node, UpgradeGoal goal, HostState host, UpgradeApplication server)
    {
        (DatabaseUpgradePlan plan, Version? wanted) = (server.Plan, goal.FindVersion(server.Plan));
        if (wanted is null)
            throw Refuse(
                node,
                $"the upgrade from {plan.From} to {plan.To} is not finished. "
                    + $"Finish it with -To {plan.To.Major}, or go back with -To {plan.From.Major}."
            );
        return new(node, goal, host, [.. UpgradePlanner.Continue(host, server, wanted, goal.KeepRollback)])
        {
            Plan = plan,
            Application = server.Name,
            Serving = server.Active,
            Wanted = wanted,
        };
    }

    private static NodeException Refuse(VmNode node, string reason) => NodeErrorKind.DatabaseUpgradeRefused.At(node.Name, reason);

    private string? Describe(UpgradeStep step) =>
        step switch
        {
            UpgradeStep.InstallDaemon => "Install a temporary daemon, which opens no port."
                + (Packages.Count == 0 ? "" : $" It needs these packages, which stay: {string.Join(", ", Packages)}."),
            UpgradeStep.Import => $"Restart {Plan!.Unit ?? "the server"} under the daemon, with wal_level = logical (a pause).",
            UpgradeStep.Start => $"Start {Wanted} from {(Wanted == Plan!.To ? Plan.ToPrograms : Plan.FromPrograms)}.",
            UpgradeStep.Switch => $"Copy and verify the data while clients work, then move them to {Wanted} (a pause).",
            UpgradeStep.Discard => $"Delete the copy of {Plan!.To}.",
            UpgradeStep.Export => $"Restart {Wanted} as a service of the host (a pause).",
            UpgradeStep.RemoveDaemon => "Remove the temporary daemon.",
            _ => null,
        };
}

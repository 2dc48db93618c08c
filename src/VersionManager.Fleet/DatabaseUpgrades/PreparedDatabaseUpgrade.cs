using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>The checked plan for one server, or for one cluster.</summary>
/// <param name="Goal">What the operator has asked for.</param>
/// <param name="Hosts">Its hosts. Before an import, the primary's is the last.</param>
/// <param name="Steps">What remains to be done.</param>
internal sealed record PreparedDatabaseUpgrade(UpgradeGoal Goal, UpgradeHost[] Hosts, IReadOnlyList<UpgradeStep> Steps)
{
    private const string EditsIgnored =
        "Until the upgrade is finished, edits of the server's configuration files have no effect, and can be overwritten. "
        + "That includes access rules and passwords.";

    /// <summary>The release that has the clients now.</summary>
    public Version? Serving { get; init; }

    public Version? Wanted { get; init; }

    /// <summary>Null if the daemons of an interrupted run must be started first. The hosts are then planned again.</summary>
    public DatabaseUpgradePlan? Plan => Hosts[^1].Plan;

    public string Application => Hosts[^1].Application;

    public string Names => NodeNames.Of(Hosts.Select(host => host.Node.Name).ToArray());

    /// <summary>Whether the server will still run under the daemon afterwards.</summary>
    public bool StaysManaged => Plan is { } plan && plan.From != plan.To && !Steps.Contains(UpgradeStep.Export);

    /// <summary>Each warning once, with the hosts that have it.</summary>
    public IEnumerable<string> Warnings() =>
        from host in Hosts
        from warning in (IEnumerable<string>)
            [
                .. host.Plan?.Release?.Warnings ?? [],
                .. host.Build?.Plan.Warnings ?? [],
                .. host.ExportWarnings,
                // PostgreSQL's recipe reads the host's files, or warns itself.
                .. StaysManaged && Plan?.Product != "PostgreSQL" ? [EditsIgnored] : Array.Empty<string>(),
            ]
        group host.Node.Name by warning into names
        select $"{NodeNames.Of(names.ToArray())}: {names.Key}";

    /// <summary>The plan for <c>-WhatIf</c> and the prompt.</summary>
    public string Describe()
    {
        if (Plan is not { } plan)
            return $"Start the temporary daemon of an interrupted upgrade on {Names}, and plan the remaining steps.";
        string server = $"{plan.Product} on {Names}, {(plan.Port == 0 ? plan.Unit : $"port {plan.Port}")}";
        (Version from, Version to) = (plan.ServerOf(Serving), plan.ServerOf(Wanted));
        List<string> lines =
        [
            Serving == Wanted ? $"Finish with {server}, at {to}." : $"Move {server}, from {from} to {to}.",
            .. Steps.Select(step => Describe(step, plan)).OfType<string>().Select((text, index) => $"{index + 1}. {text}"),
        ];
        string first = plan.Suite is null ? "" : "upgrade the host, and ";
        if (StaysManaged)
            lines.Add($"The server stays managed until you {first}run this command again.");
        lines.AddRange(plan.Release?.Changes ?? []);
        if (Steps.Any(step => step is UpgradeStep.Import or UpgradeStep.Switch or UpgradeStep.Export))
            lines.Add("Each pause closes open connections, and new ones wait.");
        return string.Join(Environment.NewLine + "  ", lines);
    }

    private string? Describe(UpgradeStep step, DatabaseUpgradePlan plan)
    {
        Version wanted = plan.ServerOf(Wanted);
        string programs = plan.Suite is null ? plan.ToPrograms : $"the packages of {plan.Suite}, beside the host's";
        string pauses = Hosts.Length == 1 ? "a pause" : "a pause on one host at a time";
        string packages = string.Join(", ", Hosts.SelectMany(host => host.Packages).Distinct());
        return step switch
        {
            UpgradeStep.InstallDaemon => $"Install a temporary daemon{(Hosts.Length == 1 ? ", which opens no port" : "")}.",
            UpgradeStep.JoinFleet => "Open the daemons' port 7077, with a new key that admits only these hosts.",
            UpgradeStep.Import => (packages == "" ? "" : $"Install these packages, which stay: {packages}. ")
                + $"Restart {plan.Unit ?? "the server"} under the daemon ({pauses}).",
            UpgradeStep.Start => $"Start {wanted} from {(Wanted == plan.FromRelease ? plan.FromPrograms : programs)}.",
            UpgradeStep.Switch => $"Copy and verify the data while clients work, then move them to {wanted} (a pause).",
            UpgradeStep.StopOld => $"Stop {plan.From}. You can go back to it until you upgrade the host.",
            UpgradeStep.Discard => $"Delete the copy of {plan.To}.",
            UpgradeStep.Export => $"Restart {wanted} as a service of the host ({pauses}).",
            UpgradeStep.RemoveDaemon => "Remove the temporary daemon. Socket connections that have just waited are closed again.",
            _ => null,
        };
    }
}

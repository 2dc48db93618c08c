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

    /// <summary>Whether these steps finish a service's upgrade only so that another one can go back with its files.</summary>
    public bool GoesBackNext { get; init; }

    /// <summary>Who runs the command that these steps cancel; null if there is none.</summary>
    public string? OtherOperator { get; init; }

    /// <summary>Whether the hosts are planned again after these steps.</summary>
    public bool IsPreliminary => Plan is null || GoesBackNext || OtherOperator is not null;

    /// <summary>Whether the operator has chosen to go back to a service's old files.</summary>
    public bool LosesWrites { get; init; }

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
                .. StaysManaged && Plan is { Product: not "PostgreSQL", Service: null } ? [EditsIgnored] : Array.Empty<string>(),
            ]
        group host.Node.Name by warning into names
        select $"{NodeNames.Of(names.ToArray())}: {names.Key}";

    /// <summary>The plan for <c>-WhatIf</c> and the prompt.</summary>
    public string Describe()
    {
        if (Plan is not { } plan)
            return $"Start the temporary daemon of an interrupted upgrade on {Names}, and plan the remaining steps.";
        string server = $"{plan.Product} on {Names}";
        if (plan.IsDatabase)
            server += $", {(plan.Port == 0 ? plan.Unit : $"port {plan.Port}")}";
        (string from, string to) = (plan.NameOf(Serving), plan.NameOf(Wanted));
        if (OtherOperator is not null)
            return $"Cancel the other command's upgrade of {server} ({OtherOperator}), and stay at {to}.";
        List<string> lines =
        [
            Serving == Wanted ? $"Finish with {server}, at {to}." : $"Move {server}, from {from} to {to}.",
            .. Steps.Select(step => Describe(step, plan)).OfType<string>().Select((text, index) => $"{index + 1}. {text}"),
        ];
        string first = plan.Suite is null ? "" : "upgrade the host, and ";
        if (StaysManaged)
            lines.Add($"The server stays managed until you {first}run this command again.");
        if (GoesBackNext)
            lines.Add("Then plan another upgrade, which goes back on a copy of these files.");
        lines.AddRange(plan.Service is null ? plan.Release?.Changes ?? [] : DescribeHosts());
        if (Steps.Any(step => step is UpgradeStep.Import or UpgradeStep.Switch or UpgradeStep.Export))
            lines.Add("Each pause closes open connections, and new ones wait.");
        return string.Join(Environment.NewLine + "  ", lines);
    }

    /// <summary>The line with which a step begins, numbered as in the plan; null if the plan does not list it.</summary>
    public string? Announce(UpgradeStep step)
    {
        if (Plan is not { } plan || Describe(step, plan) is not { } text)
            return null;
        UpgradeStep[] listed = [.. Steps.Where(each => Describe(each, plan) is not null)];
        return $"{Names}: [{Array.IndexOf(listed, step) + 1}/{listed.Length}] {text}";
    }

    /// <summary>The line for a command without steps.</summary>
    public string DescribeIdle() =>
        $"{Names}: there is nothing to do. "
        + (Plan!.Service is null ? $"{Plan.Product} {Plan.NameOf(Wanted)} serves already." : $"{Plan.Unit} runs as you ask.");

    // A line that only some hosts have names them.
    private IEnumerable<string> DescribeHosts() =>
        from host in Hosts
        from line in host.Plan!.Release?.Changes ?? []
        group host.Node.Name by line into names
        select names.Count() == Hosts.Length ? names.Key : $"{NodeNames.Of(names.ToArray())}: {names.Key}";

    private string DescribeWatch() =>
        Hosts.SelectMany(host => host.Plan!.Service!.Clients.Keys).Distinct().Order().ToArray() is [_, ..] clients
            ? $"Check that these clients send again: {string.Join(", ", clients)}."
            : "Check that the service still runs. No client was sending, so none is checked.";

    private string? Describe(UpgradeStep step, DatabaseUpgradePlan plan)
    {
        string wanted = plan.NameOf(Wanted);
        string programs = plan.Suite is null ? plan.ToPrograms : $"the packages of {plan.Suite}, beside the host's";
        string pauses = Hosts.Length == 1 ? "a pause" : "a pause on one host at a time";
        string move = plan.HandsOverByReplication ? "Move" : "Restart";
        string packages = string.Join(", ", Hosts.SelectMany(host => host.Packages).Distinct());
        return step switch
        {
            UpgradeStep.Abort => $"Cancel the switch that is under way. {wanted} keeps the clients.",
            UpgradeStep.InstallDaemon => $"Install a temporary daemon{(Hosts.Length == 1 ? ", which opens no port" : "")}.",
            UpgradeStep.JoinFleet => "Open the daemons' port 7077, with a new key that admits only these hosts.",
            UpgradeStep.Import => (packages == "" ? "" : $"Install these packages, which stay: {packages}. ")
                + $"{move} {plan.Unit ?? "the server"} under the daemon ({pauses}).",
            UpgradeStep.Trial => $"Try {wanted} on a copy of the data, without clients, and measure the pause. "
                + "The service is suspended while the last changes are copied.",
            UpgradeStep.Start when plan.Service is { } job => job.UsesHooks
                ? $"Start {wanted} beside it, without clients."
                : null,
            UpgradeStep.Form => "Run the hook 'form' on one host, if there is one, and wait for all members.",
            UpgradeStep.Switch when LosesWrites =>
                $"Move the clients to {wanted} and its own files, without the later writes (a pause).",
            UpgradeStep.Switch when plan.Service is { UsesHooks: true } =>
                $"Copy the data with the hooks, and move the clients to {wanted} (a pause).",
            UpgradeStep.Switch when plan.Service is not null =>
                $"Copy the files. Then stop the service on all hosts, compare the rest, and start {wanted} on the copy (a pause).",
            UpgradeStep.Watch => DescribeWatch(),
            UpgradeStep.Start => $"Start {wanted} from {(Wanted == plan.FromRelease ? plan.FromPrograms : programs)}.",
            UpgradeStep.Switch => $"Copy and verify the data while clients work, then move them to {wanted} (a pause).",
            UpgradeStep.StopOld when plan.Service is not null => null,
            UpgradeStep.StopOld when !StaysManaged => $"Stop {plan.From}, which frees its memory.",
            UpgradeStep.StopOld => $"Stop {plan.From}. You can go back to it until you upgrade the host.",
            UpgradeStep.Discard => $"Delete the copy of {plan.NameOf(plan.ToRelease)}.",
            UpgradeStep.Export => plan.HandsOverByReplication
                ? $"Move {wanted} to a service of the host ({pauses})."
                : $"Restart {wanted} as a service of the host ({pauses}).",
            UpgradeStep.RemoveDaemon => "Remove the temporary daemon. This closes Unix socket connections that it has held.",
            _ => null,
        };
    }
}

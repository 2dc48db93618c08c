using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Distributions;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>A host, and the server on it that the operator means.</summary>
internal sealed record UpgradeHost(VmNode Node, NodeFacts Facts, HostState State)
{
    /// <summary>Null until the recipe has planned the upgrade, or an earlier run's plan has been found.</summary>
    public DatabaseUpgradePlan? Plan { get; init; }

    public string Application { get; init; } = "";

    /// <summary>The error id of the command's refusals.</summary>
    public NodeErrorKind Refusal { get; init; } = NodeErrorKind.DatabaseUpgradeRefused;

    /// <summary>The programs of another Debian release; null if the host has the wanted ones.</summary>
    public DistributionBuild? Build { get; init; }

    /// <summary>The packages that the upgrade installs and leaves.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>The warnings of an export that is the next step.</summary>
    public IReadOnlyList<string> ExportWarnings { get; init; } = [];

    /// <summary>The application, if an earlier run has created it.</summary>
    public UpgradeApplication? Server => State.Upgrades.FirstOrDefault(each => each.Name == Application);

    /// <summary>Changes nothing.</summary>
    /// <exception cref="NodeException">The host cannot take part in an upgrade.</exception>
    public static async Task<UpgradeHost> ReadAsync(VmNode node, UpgradeGoal goal, FleetWork work)
    {
        work.Output.Progress(node.Name, "Checking the host");
        NodeFacts facts = await NodeFacts.ProbeAsync(node.Connection, work.Cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        var host = new UpgradeHost(node, facts, await new HostReader(node, work).ReadAsync(facts).ConfigureAwait(false))
        {
            Refusal = goal.Refusal,
        };
        bool needsKey =
            host.State.Daemon == DaemonState.Permanent && (node.RequiresSignature | node.RequiresSignedRecords) == true;
        if (needsKey && goal.SigningKey is null)
            throw host.Refuse(
                "its daemon requires signatures. Give the key with -SigningKey, such as a deployment's ~/.ssh/vm-publisher."
            );
        return host;
    }

    /// <summary>Returns the host with the upgrade in progress that the goal selects, or else as it is.</summary>
    /// <param name="goal">The goal.</param>
    /// <param name="managed">The applications that have a server on any of the given hosts.</param>
    public UpgradeHost FindUpgrade(UpgradeGoal goal, IReadOnlySet<string> managed) =>
        State.Upgrades.Where(each => managed.Contains(each.Name) && goal.Selects(each.Plan)).ToArray() switch
        {
            [] => this,
            [var only] => this with { Application = only.Name, Plan = only.Plan },
            var all => throw Refuse(
                $"it is upgrading {string.Join(" and ", all.Select(each => each.Plan.Unit ?? $"port {each.Plan.Port}"))}. "
                    + "Give -Unit or -Port."
            ),
        };

    /// <summary>Returns systemd's own name of a unit. If it is stopped and disabled, PostgreSQL's running units follow.</summary>
    public async Task<string[]> ReadUnitsAsync(string unit, CancellationToken cancellation)
    {
        string commands = $"""
            unit={ShellText.Quote(unit)}
            systemctl show --property Id -- "$unit" 2>/dev/null || exit 0
            systemctl is-active --quiet -- "$unit" || systemctl is-enabled --quiet -- "$unit" 2>/dev/null ||
                systemctl list-units --state active --plain --no-legend 'postgresql@*' | sed 's/ .*//; s/^/Id=/'
            """;
        string output = await new RemoteScript(Node.Connection, Facts, Refusal)
            .RunAsRootAsync("reading the unit", commands, cancellation)
            .ConfigureAwait(false);
        return [.. from line in output.Split('\n') where line.StartsWith("Id=", StringComparison.Ordinal) select line[3..]];
    }

    /// <summary>Changes nothing. After a reboot a version can serve before its start has ended, which this waits for.</summary>
    public Task<PlannedHandover> PlanExportAsync(Version? wanted, FleetWork work)
    {
        // Nothing may keep the imported server from its own service. The findings are still shown.
        Consent consent =
            wanted == Plan?.FromRelease ? work.Consent.With(Harm.Loss).With(Harm.Access).With(Harm.WrongResult) : work.Consent;
        var survey = new HandoverSurvey(
            Node,
            new(HandoverKind.Export, Plan: new() { IsInPlace = true }) { Accept = consent.NamesOrNull },
            work.Cancellation
        );
        var waited = Stopwatch.StartNew();
        return NodeWait.UntilAsync(TryPlanAsync, work.Cancellation);

        async Task<PlannedHandover?> TryPlanAsync()
        {
            try
            {
                return await survey.ExportAsync(Application).ConfigureAwait(false);
            }
            catch (ProblemException error) when (error.Code == ProblemCode.UpgradeInProgress && waited.Elapsed.TotalMinutes < 2)
            {
                work.Output.Progress(Node.Name, "Waiting for the server's start");
                return null;
            }
        }
    }

    public NodeException Refuse(string reason) => Refusal.At(Node.Name, reason);
}

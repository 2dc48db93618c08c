using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Upgrades;

/// <summary>The work of <c>Wait-AppUpgrade</c>.</summary>
internal sealed class UpgradeWait
{
    private static readonly TimeSpan HintTimeout = TimeSpan.FromSeconds(2);

    private readonly List<(NodeReference Node, string Application, Version? Version)> _named = [];
    private readonly ConcurrentDictionary<ReleaseKey, Lazy<Task<int>>> _generations = [];

    private IEnumerable<NodeReference> Nodes => _named.Select(named => named.Node);

    /// <summary>Records what the operator has named. Call it for all nodes before any wait starts.</summary>
    public void Add(NodeReference node, string application, Version? version) => _named.Add((node, application, version));

    public async Task WarnOfUnknownNamesAsync(FleetWork work)
    {
        var survey = await (work with { Timeout = HintTimeout })
            .AskAsync(Nodes, (node, timeout) => node.Client.GetVersionsAsync(timeout))
            .ConfigureAwait(false);
        // The wait itself reports the nodes that failed.
        if (survey.Responses.Count == 0)
            return;
        AppVersionInfo[] known = [.. survey.Responses.SelectMany(response => response.Value)];
        foreach ((string application, Version? version) in _named.Select(named => (named.Application, named.Version)).Distinct())
        {
            if (UnknownVersionHint.For(application, version, known) is { } hint)
                work.Output.WriteWarning(hint);
        }
    }

    /// <summary>Waits for one node, and writes its upgrades.</summary>
    public async Task RunAsync(VmNode node, string? application, Version? version, TimeSpan limit, FleetWork work)
    {
        (IWorkOutput output, _, CancellationToken cancellation) = work;
        ReleaseKey? key = application is null || version is null ? null : new ReleaseKey(application, version);
        VersionWait? wait = key is { } one
            ? new(node, one, _generations.GetOrAdd(one, new Lazy<Task<int>>(() => HighestGenerationAsync(one, work))))
            : null;
        var follower = new UpgradeFollower(node, output) { Accepts = wait is null ? null : wait.AcceptsAsync };
        RestartRetry retry = follower.Retry(limit);
        if (wait is not null && await retry.AskAsync(() => wait.IsShadowAsync(cancellation), cancellation).ConfigureAwait(false))
        {
            output.WriteHost($"{node.Name}: {key} is a shadow, so no upgrade follows. See Get-AppShadow.");
            return;
        }
        IReadOnlyList<AppUpgrade> upgrades = await follower
            .OverAsync(application, version, limit, cancellation)
            .ConfigureAwait(false);
        Write(upgrades, output);
        if (
            wait is not null
            && upgrades is [{ State: UpgradeState.Succeeded }]
            && await retry.AskAsync(() => wait.IsInRolloutAsync(cancellation), cancellation).ConfigureAwait(false)
        )
            output.WriteWarning($"{node.Name}: {key} runs, but its rollout may still withdraw it. See Get-AppRollout.");
    }

    private static string NextStep(AppUpgrade upgrade)
    {
        string version = $"{upgrade.Application} {upgrade.Version}";
        string command = upgrade.AwaitsCutover ? "Switch-AppVersion" : "Start-StateMigration";
        return $"{upgrade.Node}: " + (upgrade.Reason ?? $"{version} waits for the operator. Run: {command} {version}");
    }

    private static void Write(IReadOnlyList<AppUpgrade> upgrades, IWorkOutput output)
    {
        foreach (AppUpgrade upgrade in upgrades)
        {
            output.Write(upgrade);
            foreach (string warning in upgrade.Warning?.Split('\n') ?? [])
                output.WriteWarning($"{upgrade.Node}: {warning}");
            if (upgrade is { AwaitsOperator: true, State: UpgradeState.Waiting or UpgradeState.Succeeded })
                output.WriteHost(NextStep(upgrade));
            else if (upgrade.State != UpgradeState.Succeeded && !(upgrade.IsRolledBack && upgrades.Any(Supersedes)))
                output.WriteError(UpgradeFollower.Failure(upgrade), upgrade.Node);

            bool Supersedes(AppUpgrade other) =>
                other.Application == upgrade.Application
                && (other.Version > upgrade.Version || (!other.IsRestart && other.Started > upgrade.Started));
        }
    }

    private async Task<int> HighestGenerationAsync(ReleaseKey key, FleetWork work)
    {
        SurveyResult<int> survey = await work.AskAsync(Nodes, (node, timeout) => node.Client.GetGenerationAsync(key, timeout))
            .ConfigureAwait(false);
        return survey.Responses.Select(response => response.Value).DefaultIfEmpty().Max();
    }
}

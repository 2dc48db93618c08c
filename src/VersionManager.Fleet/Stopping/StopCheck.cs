using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Health;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Stopping;

/// <summary>Checks whether a version may be stopped, and warns about the consequences, before any node is changed.</summary>
internal sealed class StopCheck(Version version, StopVersionRequest request, FleetWork work)
{
    public static readonly Rule UnknownVersion = Rule.Warning(
        Harm.WrongResult,
        "No node of {nodes} has {version}. They have {known}. Marking it obsolete would keep it from every node permanently."
    );

    public static readonly Rule SuccessorUnhealthy = Rule.Warning(
        Harm.Access,
        "{problem} Without {version}, nothing would serve them.",
        "Fix that, or go back with Undo-AppUpgrade."
    );

    /// <summary>Without the cutover strategy, each node finds this for itself.</summary>
    public static readonly Rule StopsApplication = Rule.Warning(
        Harm.Access,
        "{version} is active on {nodes} and holds the data. No other version can take its clients without a cutover."
    );

    public static readonly Rule NoFinalMigration = Rule.Warning(
        Harm.Loss,
        "{version} is not running on {nodes}, so it gets no final migration there, and the newer one may lack its last writes.",
        "Start it first with New-VmGuest."
    );

    private const int MaximalWarnings = 5;

    /// <summary>The versions that the same command stops.</summary>
    public IReadOnlyCollection<Version> AlsoStopped { get; init; } = [];

    /// <summary>Queries the nodes and writes the warnings. Returns null, after an error, if the version must not be
    /// stopped.</summary>
    public async Task<TrafficSurvey?> RunAsync(string application, IReadOnlyList<NodeReference> nodes, RecordSigner signer)
    {
        TrafficSurvey survey = await TrafficSurvey.AskAsync(work, nodes, application, []).ConfigureAwait(false);
        if (!Allows(survey))
            return null;
        if (
            request.Obsolete && !await new SigningCheck(signer, work).AllowsAsync(application, survey.Nodes).ConfigureAwait(false)
        )
            return null;
        NodeTraffic[] serving = [.. survey.Nodes.Where(node => node.MayServe(version))];
        Finding[] files = await UnsavedFiles
            .FindAsync(work, survey.Nodes.Select(node => node.Node), application, (_, other) => other == version)
            .ConfigureAwait(false);
        string[] down = request is { Obsolete: true, SkipMigration: false, RemoveState: false } ? NodesWhereDown(serving) : [];
        Finding[] left = await FindLeftWritesAsync(survey).ConfigureAwait(false);
        if (
            !work.Allows(
                application,
                [.. files, .. left, .. NoFinalMigration.When(down.Length > 0, $"{application} {version}", down)]
            )
        )
            return null;
        await WarnAsync(application, serving).ConfigureAwait(false);
        return survey;
    }

    /// <summary>Whether a node may remove the version's guest, after which an older one can get the clients.</summary>
    public async Task<bool> AllowsRemovalAsync(string application, NodeReference node)
    {
        TrafficSurvey survey = await TrafficSurvey.AskAsync(work, [node], application, []).ConfigureAwait(false);
        return work.Allows(application, await FindLeftWritesAsync(survey).ConfigureAwait(false))
            && await AllowsNextStartAsync(survey).ConfigureAwait(false);
    }

    // The next start of a removed guest loses what a restart would. Obstacles that no consent lifts concern only a restart.
    private async Task<bool> AllowsNextStartAsync(TrafficSurvey survey)
    {
        IEnumerable<NodeReference> active =
            from node in survey.Nodes
            where node.Traffic.NeedsCutover() && node.Traffic!.Active == version
            select node.Node;
        var lenient = await PlanAsync(active, work.Consent.With(Harm.Loss)).ConfigureAwait(false);
        IEnumerable<NodeReference> warned = from each in lenient.Responses where each.Value.Warnings is [_, ..] select each.Node;
        var strict = await PlanAsync(warned, work.Consent).ConfigureAwait(false);
        work.Fail(strict.Failures);
        return strict.Failures is [];

        Task<SurveyResult<HostPlan>> PlanAsync(IEnumerable<NodeReference> nodes, Consent consent)
        {
            var restart = new HandoverRequest(HandoverKind.Restart, version) { Accept = consent.NamesOrNull };
            return work.AskAsync(nodes, (node, timeout) => node.Client.PlanHandoverAsync(survey.Application, restart, timeout));
        }
    }

    private async Task<Finding[]> FindLeftWritesAsync(TrafficSurvey survey) =>
        (
            await LeftWrites
                .FindAsync([.. survey.Nodes.Where(RollsBack)], survey.Application, version, work)
                .ConfigureAwait(false)
        ).Findings;

    // With -RemoveState, the operator has already given the data up.
    private bool RollsBack(NodeTraffic node) =>
        !request.RemoveState
        && !node.Traffic.NeedsCutover()
        && node.Versions.Any(known => known.Version == version && known.IsDefault)
        && node.Versions.Any(known =>
            known.Version < version && known.State == AppVersionState.Running && !AlsoStopped.Contains(known.Version)
        );

    private bool Allows(TrafficSurvey survey)
    {
        // A node that cannot be asked cannot be told to stop either, which is reported then.
        foreach ((_, Exception failure) in survey.Failures)
            work.Output.WriteVerbose(failure.Message);
        string name = $"{survey.Application} {version}";
        string? unserved = FindUnserved(survey, version);
        return AllowsVersion(survey)
            && AllowsActive(survey)
            && work.Allows(name, SuccessorUnhealthy.When(unserved is not null, unserved, name), NodeErrorKind.SuccessorUnhealthy);
    }

    /// <summary>Says where a version was replaced, and only unhealthy ones would be left without it; null if nowhere.</summary>
    public static string? FindUnserved(TrafficSurvey survey, Version version)
    {
        (string Node, AppVersionInfo Newest)[] unserved =
        [
            .. from node in survey.Nodes
            where
                node.StateOf(version)
                    is not (null or AppVersionState.Obsolete or AppVersionState.Withdrawn or AppVersionState.Stopping)
            let left = node.Versions.Where(other => other.Version != version && other.State == AppVersionState.Running)
            where left.Any(other => other.Version > version) && left.All(other => other.Health == HealthState.Unhealthy)
            select (node.Name, left.MaxBy(other => other.Version)!),
        ];
        return unserved is [var first, ..]
            ? $"{survey.Application} {first.Newest.Version} does not serve clients on "
                + $"{string.Join(", ", unserved.Select(each => each.Node))}. {first.Newest.Reason}"
            : null;
    }

    /// <summary>Warns where the version is in use.</summary>
    private async Task WarnAsync(string application, NodeTraffic[] nodes)
    {
        ConcurrentQueue<string> uses = new();
        await work.OnEachAsync(
                nodes.Select(node => node.Node),
                async target =>
                {
                    if (
                        await UsageText.OfAsync(target, application, version, work.Cancellation).ConfigureAwait(false)
                        is string use
                    )
                        uses.Enqueue(use);
                },
                (_, error) => work.Output.WriteVerbose(error.Message)
            )
            .ConfigureAwait(false);
        foreach (string use in uses.Take(MaximalWarnings))
            work.Output.WriteWarning(use);
        if (uses.Count > MaximalWarnings)
            work.Output.WriteWarning(
                $"{application} {version} is in use on {uses.Count - MaximalWarnings} more nodes; Get-AppUsage shows by whom."
            );
    }

    // A typing error must not make a version obsolete on the whole fleet.
    private bool AllowsVersion(TrafficSurvey survey)
    {
        Version[] known = TrafficSurvey.VersionsOf(survey.Nodes);
        if (survey.Nodes.Count == 0 || known.Contains(version))
            return true;
        string name = $"{survey.Application} {version}";
        string others = known is [] ? $"no version of {survey.Application}" : string.Join<Version>(", ", known);
        if (request.Obsolete)
            return work.Allows(name, [UnknownVersion.Of(survey.Names, name, others)], NodeErrorKind.VersionNotFound);
        string message = $"Nothing was changed: no node of {survey.Names} has {name}. They have {others}.";
        work.Fail(new NodeException(NodeErrorKind.VersionNotFound, survey.Names, message), name);
        return false;
    }

    // The tombstone would spread from a node that has switched to one that has not.
    private bool AllowsActive(TrafficSurvey survey)
    {
        string name = $"{survey.Application} {version}";
        string names = string.Join(", ", survey.Admitted.Where(node => node.HoldsData(version)));
        if (names.Length == 0)
            return true;
        bool isLast = !survey
            .Nodes.SelectMany(node => node.Versions)
            .Any(other => other.Version != version && other.State is AppVersionState.Running or AppVersionState.Upgrading);
        if (isLast || request is { Obsolete: false, RemoveState: false })
            return work.Allows(name, [StopsApplication.Of(name, names)], NodeErrorKind.CutoverRequired);
        string message =
            $"Nothing was changed: {name} is active on {names} and holds the data. "
            + "Move its clients first with Switch-AppVersion or Undo-AppUpgrade. "
            + "To stop the whole application, stop the other versions first.";
        work.Fail(new NodeException(NodeErrorKind.CutoverRequired, names, message), name);
        return false;
    }

    /// <summary>The nodes on which the version has state and does not run, while a newer one does.</summary>
    private string[] NodesWhereDown(NodeTraffic[] nodes) =>
        [
            .. from node in nodes
            where node.StateOf(version) is AppVersionState.Available or AppVersionState.Upgrading or AppVersionState.Failed
            where node.Versions.Any(known => known.Version == version && known.StatePath is not null && !known.IsRestartable)
            where node.Versions.Any(newer => newer.Version > version && newer.State == AppVersionState.Running)
            select node.Name,
        ];
}

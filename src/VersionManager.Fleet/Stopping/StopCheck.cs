using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Stopping;

/// <summary>Checks whether a version may be stopped, and warns about the consequences, before any node is changed.</summary>
internal sealed class StopCheck(Version version, StopVersionRequest request, FleetWork work)
{
    private const int MaximalWarnings = 5;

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
        await WarnAsync(application, [.. survey.Nodes.Where(node => node.MayServe(version))]).ConfigureAwait(false);
        return survey;
    }

    private bool Allows(TrafficSurvey survey)
    {
        // A node that cannot be asked cannot be told to stop either, which is reported then.
        foreach ((_, Exception failure) in survey.Failures)
            work.Output.WriteVerbose(failure.Message);
        string? unserved = FindUnserved(survey, version);
        if ((UnknownVersion(survey) ?? ActiveVersion(survey) ?? LastResort(survey, unserved)) is { } error)
        {
            work.Fail(error, $"{survey.Application} {version}");
            return false;
        }
        if (unserved is not null)
            work.Output.WriteWarning(unserved);
        return true;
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

    /// <summary>Warns where the version is in use, and where it will miss its final migration.</summary>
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
        if (request is { Obsolete: true, SkipMigration: false } && NodesWhereDown(nodes) is { Length: > 0 } down)
            work.Output.WriteWarning(
                $"{application} {version} is not running on {string.Join(", ", down)}, so it gets no final migration there. "
                    + "If it has writes that the newer version lacks, start it first with New-VmGuest."
            );
    }

    private NodeException? LastResort(TrafficSurvey survey, string? unserved) =>
        unserved is null || request.Force
            ? null
            : new NodeException(
                NodeErrorKind.SuccessorUnhealthy,
                survey.Names,
                $"Nothing was changed: {unserved} Fix that, go back with Undo-AppUpgrade, or stop {version} anyway with -Force."
            );

    // A typing error must not make a version obsolete on the whole fleet.
    private NodeException? UnknownVersion(TrafficSurvey survey)
    {
        Version[] known = TrafficSurvey.VersionsOf(survey.Nodes);
        if (request.Force || survey.Nodes.Count == 0 || known.Contains(version))
            return null;
        string names = survey.Names;
        return new NodeException(
            NodeErrorKind.VersionNotFound,
            names,
            $"No node of {names} has {survey.Application} {version}, and nothing was changed. "
                + (
                    known.Length == 0
                        ? $"They have no version of {survey.Application}."
                        : $"They have {string.Join<Version>(", ", known)}."
                )
                + (request.Obsolete ? " To mark a version obsolete before it comes to any node, use -Force." : "")
        );
    }

    // The tombstone would spread from a node that has switched to one that has not.
    private NodeException? ActiveVersion(TrafficSurvey survey)
    {
        string names = string.Join(", ", survey.Admitted.Where(node => node.HoldsData(version)));
        bool isLast = !survey
            .Nodes.SelectMany(node => node.Versions)
            .Any(other => other.Version != version && other.State is AppVersionState.Running or AppVersionState.Upgrading);
        bool isTemporary = request is { Obsolete: false, RemoveState: false };
        if (names.Length == 0 || (request.Force && (isLast || isTemporary)))
            return null;
        string advice = isLast
            ? "No other version is running. To stop the application, use -Force."
            : "Move its clients first with Switch-AppVersion or Undo-AppUpgrade. "
                + "To stop the whole application, stop the other versions first.";
        return new NodeException(
            NodeErrorKind.CutoverRequired,
            names,
            $"Nothing was changed: {survey.Application} {version} is active on {names} and holds the data. {advice}"
        );
    }

    /// <summary>The nodes on which the version does not run, while a newer one does.</summary>
    private string[] NodesWhereDown(NodeTraffic[] nodes) =>
        [
            .. from node in nodes
            where node.StateOf(version) is AppVersionState.Available or AppVersionState.Upgrading or AppVersionState.Failed
            where node.Versions.Any(newer => newer.Version > version && newer.State == AppVersionState.Running)
            select node.Name,
        ];
}

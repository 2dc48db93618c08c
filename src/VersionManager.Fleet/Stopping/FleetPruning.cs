using VersionManager.Contracts.Control;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Stopping;

/// <summary>Stops old versions without a tombstone, and prunes those that are not kept. It is safe to repeat.</summary>
internal sealed class FleetPruning(
    string application,
    DrainLimit drain,
    RecordSigner signer,
    FleetWork work,
    Action<AppVersion> stopped
)
{
    private readonly StopVersionRequest _stop = new(drain.Seconds, Obsolete: false, RemoveState: false, Force: false)
    {
        FinishRequests = drain.FinishRequests,
    };

    /// <exception cref="NodeException">A node is unreachable, or still needs an old version.</exception>
    public async Task RunAsync(IReadOnlyList<NodeReference> nodes, IReadOnlyList<Version> kept, IReadOnlyList<Version> pruned)
    {
        TrafficSurvey survey = await TrafficSurvey.AskAsync(work, nodes, application, []).ConfigureAwait(false);
        if (survey.Failures is [var failure, ..])
            throw failure.Error;
        Version[] old = [.. pruned, .. kept];

        // Clients return to an old version when the new one crashes.
        if (
            survey.Nodes.FirstOrDefault(node =>
                !node.Versions.Any(known =>
                    known is { IsDefault: true, State: AppVersionState.Running } && !old.Contains(known.Version)
                )
            ) is
            { } behind
        )
            throw NodeErrorKind.SuccessorUnhealthy.At(behind.Name, "the new version does not have the clients.");
        foreach (Version version in old)
        {
            if (StopCheck.FindUnserved(Without(survey, old.Except([version])), version) is { } unserved)
                throw new NodeException(NodeErrorKind.SuccessorUnhealthy, application, unserved);
        }
        await Task.WhenAll(survey.Nodes.Select(node => RunAsync(node, old, pruned))).ConfigureAwait(false);
        WarnOfState(survey);
    }

    private static TrafficSurvey Without(TrafficSurvey survey, IEnumerable<Version> versions) =>
        survey with
        {
            Nodes =
            [
                .. survey.Nodes.Select(node => node with { Versions = [.. node.Versions.ExceptBy(versions, v => v.Version)] }),
            ],
        };

    private async Task RunAsync(NodeTraffic view, Version[] old, IReadOnlyList<Version> pruned)
    {
        VmNode node = await view.Node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
        await Task.WhenAll(
                from known in view.Versions.IntersectBy(old, known => known.Version)
                where known is { Role: not null } or { State: AppVersionState.Upgrading or AppVersionState.Stopping }
                select StopAsync(node, known.Version)
            )
            .ConfigureAwait(false);
        foreach (Version version in pruned.Where(version => view.StateOf(version) is not null))
            await node.Client.PruneVersionAsync(application, version, work.Cancellation).ConfigureAwait(false);
    }

    private async Task StopAsync(VmNode node, Version version)
    {
        try
        {
            stopped(
                await new VersionStop(application, version, _stop, signer, work.Output)
                    .RunAsync(node, work.Cancellation)
                    .ConfigureAwait(false)
            );
        }
        catch (ProblemException error) when (error.Code == ProblemCode.VersionWithdrawn)
        {
            // Its withdrawal has just ended.
            work.Output.WriteVerbose(error.Message);
        }
    }

    private void WarnOfState(TrafficSurvey survey)
    {
        AppVersionInfo[] left =
        [
            .. survey
                .Nodes.SelectMany(node => node.Versions)
                .Where(known => known is { State: AppVersionState.Withdrawn or AppVersionState.Obsolete, StatePath: [_, ..] }),
        ];
        if (left is [var first, ..])
            work.Output.WriteWarning(
                $"The state folders of {application} {NodeNames.Of(left.Select(old => old.Version).Distinct().Order())} stay, "
                    + $"such as {first.StatePath![0]}. Get-AppVersion lists them in StatePath. "
                    + "-RemoveState deletes them, except those that you granted."
            );
    }
}

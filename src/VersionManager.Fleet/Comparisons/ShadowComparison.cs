using VersionManager.Contracts.Control;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Fleet.Comparisons;

/// <summary>Compares the nodes' shadows with their active version, and writes an error for each that it cannot.</summary>
internal sealed class ShadowComparison(string application, Version? version, FleetWork work)
{
    /// <summary>Returns null if no shadow can be compared.</summary>
    public async Task<AppComparison?> RunAsync(IReadOnlyList<NodeReference> nodes, ComparisonOptions options)
    {
        IReadOnlyList<ShadowMember> members = await FindAsync(nodes).ConfigureAwait(false);
        if (members.FirstOrDefault(member => member.IsReady)?.Info is not { } shadow)
            return null;
        var run = new ComparisonRun(members, options)
        {
            Progress = (status, done) => work.Output.Progress(application, status, done),
        };
        return new AppComparison(application, shadow.Version, await run.RunAsync(work.Cancellation).ConfigureAwait(false));
    }

    /// <summary>The nodes that have the shadow, or may have it. Those that cannot take part have a failure.</summary>
    private async Task<IReadOnlyList<ShadowMember>> FindAsync(IReadOnlyList<NodeReference> nodes)
    {
        SurveyResult<ShadowInfo?> result = await work.AskAsync(nodes, FindAsync).ConfigureAwait(false);
        List<ShadowMember> members = [];
        foreach ((NodeReference node, ShadowInfo? shadow) in result.Responses.Where(response => response.Value is not null))
            members.Add(new ShadowMember(node) { Info = shadow });
        Version[] versions = [.. members.Select(member => member.Info!.Version).Distinct().Order()];
        foreach ((NodeReference node, Exception error) in result.Failures)
        {
            work.Fail(error, node.Name);
            members.Add(new ShadowMember(node));
            members[^1].Fail(error);
        }
        if (members.Count == 0)
            work.Fail(NoShadow(NodeNames.Of(nodes)), application);
        if (versions.Length <= 1)
            return members;
        string message =
            $"'{application}' has shadows of {string.Join(" and ", versions.AsEnumerable())}. Choose one with -Version.";
        work.Fail(new NodeException(NodeErrorKind.ComparisonUnavailable, application, message), application);
        return [];
    }

    private async Task<ShadowInfo?> FindAsync(VmNode node, CancellationToken cancellation)
    {
        ShadowInfo? shadow = await node.Client.FindShadowAsync(application, cancellation).ConfigureAwait(false);
        if (shadow is null || shadow.Version != (version ?? shadow.Version))
            return null;
        string name = $"the shadow of {application} {shadow.Version}";
        if (shadow.Failure is not null)
            throw NodeErrorKind.ShadowFailed.At(node.Name, $"{name} has failed. {shadow.Reason}");
        if (shadow.State != ShadowState.Running)
            throw Unavailable($"{name} is {shadow.State}, not Running. Follow it with Get-AppShadow.");
        return await node.Client.HasHttpGatewayAsync(application, cancellation).ConfigureAwait(false)
            ? shadow
            : throw Unavailable(
                $"'{application}' has no HTTP gateway, so nothing mirrors its requests. "
                    + "Test-AppRelease -Rehearse works with any protocol."
            );

        NodeException Unavailable(string why) => NodeErrorKind.ComparisonUnavailable.At(node.Name, why);
    }

    private ProblemException NoShadow(string nodes) =>
        new(
            nodes,
            new Problem(
                ProblemCode.ShadowNotFound,
                $"'{application}' has no shadow{(version is null ? "" : $" of {version}")} there.",
                "Start one with Publish-AppVersion -Shadow.",
                (int)System.Net.HttpStatusCode.NotFound
            )
        );
}

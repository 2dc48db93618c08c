using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Warns before a release with state takes clients from an older version in a way that can lose writes.</summary>
/// <param name="output">Receives the warning.</param>
/// <param name="throttle">How many nodes to query at once.</param>
/// <param name="cancellation">Cancels the queries.</param>
internal sealed class DataLossWarning(PipelineOutput output, int throttle, CancellationToken cancellation)
{
    /// <summary>Checks a local release.</summary>
    public async Task CheckAsync(IEnumerable<NodeReference> nodes, ReleaseManifest release)
    {
        if (RiskOf(release) is not { } risk)
            return;
        VersionSurvey survey = await VersionSurvey
            .AskAsync(nodes, release.Application, throttle, cancellation)
            .ConfigureAwait(false);
        if (Find(survey, known => known.IsDefault && known.Version < release.Version) is { } older)
            Warn(older.Info, release.Version, risk);
    }

    /// <summary>Checks a release that the nodes have or will fetch from <paramref name="source"/>.</summary>
    public async Task CheckAsync(IEnumerable<NodeReference> nodes, string application, Version version, NodeReference? source)
    {
        VersionSurvey survey = await VersionSurvey.AskAsync(nodes, application, throttle, cancellation).ConfigureAwait(false);
        if (Find(survey, known => known.IsDefault && known.Version < version) is not { } older)
            return;
        NodeReference? holder = Find(survey, known => known.Version == version && known.ReleaseBytes > 0)?.Node ?? source;
        if (holder is not null && await ReadAsync(holder, application, version).ConfigureAwait(false) is { } release)
        {
            if (RiskOf(release) is { } risk)
                Warn(older.Info, version, risk);
        }
        else if (
            await ReadAsync(older.Node, application, older.Info.Version).ConfigureAwait(false) is
            { State.Count: > 0, Gateway: null, Strategy: null }
        )
        {
            Warn(older.Info, version, "The older version has state and no gateway, so its last writes can be lost.");
        }
    }

    private static string? RiskOf(ReleaseManifest release) =>
        release switch
        {
            { State.Count: 0 } or { Strategy: ReleaseStrategy.Cutover } => null,
            { Hooks.Migrate: null } => "It has state but no migrate hook, so the older version's data is not copied. "
                + "Add one with New-AppRelease -MigrateHook.",
            { Strategy: ReleaseStrategy.Single } => "It has state, but the single strategy sends each write to one version. "
                + "Updates and deletions that the migrate hook skips are lost.",
            { Gateway: null } => "It has state but no gateway, so open connections keep writing to the older version alone. "
                + "Stop-AppVersion runs the migrate hook again, but updates and deletions that the hook skips are lost.",
            _ => null,
        };

    private static (NodeReference Node, AppVersionInfo Info)? Find(VersionSurvey survey, Func<AppVersionInfo, bool> matches)
    {
        foreach ((NodeReference node, IReadOnlyList<AppVersionInfo> versions) in survey.Answers)
        {
            if (versions.FirstOrDefault(matches) is { } found)
                return (node, found);
        }
        return null;
    }

    private void Warn(AppVersionInfo older, Version version, string risk) =>
        output.WriteWarning(
            $"{older.Application} {version} will take clients from {older.Version}. {risk} "
                + "To keep every write, make the release with -Strategy Cutover or -Recipe. See docs/strategies.md."
        );

    private async Task<ReleaseManifest?> ReadAsync(NodeReference node, string application, Version version)
    {
        try
        {
            VmNode target = await node.ConnectAsync(cancellation).ConfigureAwait(false);
            return ReleaseManifestReader.Read(
                await target.Client.GetManifestAsync(application, version, cancellation).ConfigureAwait(false)
            );
        }
        catch (Exception error) when (error is NodeException or ProblemException or ReleaseFormatException)
        {
            // The upgrade itself reports a node or release that is unavailable.
            output.WriteVerbose(error.Message);
            return null;
        }
    }
}

using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Publishing;

/// <summary>Warns before a release with state takes clients from an older version in a way that can lose writes.</summary>
internal sealed class DataLossWarning(FleetWork work)
{
    /// <summary>Checks a local release.</summary>
    public async Task CheckAsync(IEnumerable<NodeReference> nodes, ReleaseManifest release)
    {
        if (RiskOf(release) is not { } risk)
            return;
        var survey = await SurveyAsync(nodes, release.Application).ConfigureAwait(false);
        if (Find(survey, known => known.IsDefault && known.Version < release.Version) is { } older)
            Warn(older.Info, release.Version, risk);
    }

    /// <summary>Checks a release that the nodes have or will fetch from <paramref name="source"/>.</summary>
    public async Task CheckAsync(IEnumerable<NodeReference> nodes, string application, Version version, NodeReference? source)
    {
        var survey = await SurveyAsync(nodes, application).ConfigureAwait(false);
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
            _ when release.State.Count == 0 || release.NeedsCutover() => null,
            { Hooks.Migrate: null } => "It has state but no migrate hook, so the older version's data is not copied. "
                + "Add one with New-AppRelease -MigrateHook, or share files such as uploads with -SharedState.",
            { Strategy: ReleaseStrategy.Single } => "It has state, but the single strategy sends each write to one version. "
                + "Updates and deletions that the migrate hook skips are lost.",
            { Gateway: null } => "It has state but no gateway, so open connections keep writing to the older version alone. "
                + "Stop-AppVersion runs the migrate hook again, but updates and deletions that the hook skips are lost.",
            _ => null,
        };

    private static (NodeReference Node, AppVersionInfo Info)? Find(
        SurveyResult<IReadOnlyList<AppVersionInfo>> survey,
        Func<AppVersionInfo, bool> matches
    )
    {
        foreach ((NodeReference node, IReadOnlyList<AppVersionInfo> versions) in survey.Responses)
        {
            if (versions.FirstOrDefault(matches) is { } found)
                return (node, found);
        }
        return null;
    }

    private Task<SurveyResult<IReadOnlyList<AppVersionInfo>>> SurveyAsync(IEnumerable<NodeReference> nodes, string application) =>
        work.AskAsync(nodes, (node, timeout) => NodeTraffic.ReadVersionsAsync(node, application, timeout));

    private void Warn(AppVersionInfo older, Version version, string risk) =>
        work.Output.WriteWarning(
            $"{older.Application} {version} will take clients from {older.Version}. {risk} "
                + "To keep every write, make the release with -Strategy Cutover or -Recipe. See docs/guides/strategies.md."
        );

    private async Task<ReleaseManifest?> ReadAsync(NodeReference node, string application, Version version)
    {
        try
        {
            VmNode target = await node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
            return ReleaseManifestReader.Read(
                await target.Client.GetManifestAsync(application, version, work.Cancellation).ConfigureAwait(false)
            );
        }
        catch (Exception error) when (error is NodeException or ProblemException or ReleaseFormatException)
        {
            // The upgrade itself reports a node or release that is unavailable.
            work.Output.WriteVerbose(error.Message);
            return null;
        }
    }
}

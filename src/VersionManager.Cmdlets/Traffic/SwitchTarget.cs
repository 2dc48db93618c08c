using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Chooses the version that Switch-AppVersion moves clients to.</summary>
internal static class SwitchTarget
{
    /// <summary>The one version given, or else the newest candidate that is running, starting or active.</summary>
    /// <param name="survey">The nodes.</param>
    /// <param name="given">The candidates; empty for all versions.</param>
    /// <exception cref="NodeException">No candidate runs.</exception>
    public static Version Choose(TrafficSurvey survey, IReadOnlyList<Version> given)
    {
        if (given is [Version only])
            return only;
        // The active version counts even while it is down, so that the default never switches backwards.
        IEnumerable<Version> live =
            from node in survey.Nodes
            from known in node.Versions
            where known.State is AppVersionState.Running or AppVersionState.Upgrading || node.HoldsData(known.Version)
            where given.Count == 0 || given.Contains(known.Version)
            select known.Version;
        string names = string.Join(", ", survey.Nodes.Select(node => node.Name));
        return live.Max()
            ?? throw new NodeException(
                NodeErrorKind.VersionNotFound,
                names,
                $"No {(given.Count > 0 ? "given " : "")}version of {survey.Application} runs on {names}. See Get-AppVersion."
            );
    }
}

using VersionManager.Contracts.Comparisons;

namespace VersionManager.Fleet;

/// <summary>How the responses of a version's shadows compare with those of the active version.</summary>
public sealed record AppComparison : ComparisonSummary
{
    internal AppComparison(string application, Version version, ComparisonSummary summary)
        : base(summary) => (Application, Version) = (application, version);

    /// <summary>The application's name.</summary>
    public string Application { get; }

    /// <summary>The version that runs as a shadow.</summary>
    public Version Version { get; }
}

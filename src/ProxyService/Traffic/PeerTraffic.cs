using System.Text.Json.Serialization;

namespace VersionManager.ProxyService.Traffic;

/// <summary>What a node tells other nodes about its traffic record.</summary>
/// <param name="Active">Its active version.</param>
/// <param name="IsClustered">Whether it switches together with other nodes.</param>
/// <param name="Standing">Whether it may act on its record.</param>
/// <param name="Cluster">The cluster as it knows it.</param>
/// <param name="Pending">Its undecided cutover.</param>
/// <param name="Last">Its last decided cutover.</param>
/// <param name="Wanted">The versions that should run there.</param>
/// <param name="Running">The versions that are healthy there.</param>
/// <param name="IsInstalling">Whether an upgrade is running there.</param>
/// <param name="CoordinatorPrefix">Its key prefix in etcd; null if it has no coordinator.</param>
/// <param name="Lag">The last lag that the follow hook of its active version reported; null for none.</param>
internal sealed record PeerTraffic(
    Version? Active,
    bool IsClustered,
    Standing Standing,
    Cluster Cluster,
    PendingCutover? Pending,
    CutoverResult? Last,
    IReadOnlyList<Version> Wanted,
    IReadOnlyList<Version> Running,
    bool IsInstalling = false,
    string? CoordinatorPrefix = null,
    FollowLag? Lag = null
)
{
    /// <summary>Always true. A leader of 0.6.0 refuses a copy-only cutover without it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SupportsCopyOnly { get; init; }

    /// <summary>Takes the place of <see cref="Lag"/> once the older version no longer follows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FollowInterruption? Interruption { get; init; }

    /// <summary>Whether the node has the application.</summary>
    [JsonIgnore]
    public bool IsMember => Active is not null || Wanted.Count > 0 || IsInstalling;

    /// <summary>Whether the node remembers every cutover that it took part in.</summary>
    [JsonIgnore]
    public bool IsReliable => Standing is not (Standing.Excluded or Standing.Lost);
}

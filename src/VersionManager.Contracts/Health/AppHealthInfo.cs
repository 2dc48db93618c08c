namespace VersionManager.Contracts.Health;

/// <summary>The health of a version on a node: <c>GET /v1/app-health</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version.</param>
/// <param name="Health">Its state.</param>
/// <param name="Reason">Why it is not healthy. It may quote the application.</param>
/// <param name="Since">When the daemon first saw this state.</param>
/// <param name="Restarts">Its crashes on this node.</param>
/// <param name="MemoryBytes">The memory that its guest uses; null if unknown.</param>
/// <param name="Requests">Its requests in about the last minute; null without a gateway.</param>
/// <param name="Probes">The runs of its health hook in that time; null without a hook.</param>
/// <param name="History">Past intervals, oldest first; null unless requested. Older intervals are longer.</param>
public sealed record AppHealthInfo(
    string Application,
    Version Version,
    HealthState Health,
    string? Reason,
    DateTimeOffset Since,
    int Restarts,
    long? MemoryBytes,
    RequestStatistics? Requests,
    RequestStatistics? Probes,
    IReadOnlyList<HealthInterval>? History = null
)
{
    /// <summary>Ends <see cref="Warning"/> if there are <see cref="UnsavedFolders"/>.</summary>
    public const string FilesInMemory = "[FilesInMemory]";

    /// <inheritdoc cref="Control.AppVersionInfo.Warning"/>
    public string? Warning { get; init; }

    /// <summary>The first few folders outside its state in which it has written files other than logs, caches and temporary
    /// files; null for none. Those are lost with its guest.</summary>
    public IReadOnlyList<string>? UnsavedFolders { get; init; }
}

/// <summary>Whether a version works.</summary>
public enum HealthState
{
    /// <summary>It runs, but neither a health hook nor requests show whether it works.</summary>
    Unknown,

    /// <summary>Its health hook succeeds or, without one, most of its requests do.</summary>
    Healthy,

    /// <summary>Its health hook fails, or most of its requests do.</summary>
    Unhealthy,

    /// <summary>It should run and does not, as after a crash.</summary>
    Down,

    /// <summary>It was stopped or withdrawn. Only its history remains.</summary>
    Stopped,
}

/// <summary>What a version did in a period.</summary>
/// <param name="Start">The start, by the node's clock.</param>
/// <param name="Seconds">The length.</param>
/// <param name="Requests">Requests through the gateway.</param>
/// <param name="Probes">Runs of the health hook.</param>
/// <param name="Restarts">Crashes.</param>
public sealed record HealthInterval(
    DateTimeOffset Start,
    double Seconds,
    RequestStatistics Requests,
    RequestStatistics Probes,
    int Restarts
);

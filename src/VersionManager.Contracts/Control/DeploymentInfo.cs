namespace VersionManager.Contracts.Control;

/// <summary>What a deployment file has added, and so what a later run may remove.</summary>
/// <param name="Id">Tells the deployment from the application's other environments.</param>
/// <param name="File">The file's name, without its folder.</param>
/// <param name="Settings">The names of its settings and secrets.</param>
/// <param name="Gateway">The keys of its Gateway section.</param>
/// <param name="Hosts">Its hosts; empty on a node that has been removed.</param>
public sealed record DeploymentRecord(
    string Id,
    string File,
    IReadOnlyList<string> Settings,
    IReadOnlyList<string> Gateway,
    IReadOnlyList<DeployedHost> Hosts
)
{
    /// <summary>The version that the stored settings belong to; null before 0.5.0.</summary>
    public Version? Version { get; init; }

    /// <summary>Identifies the run whose settings the node has in full; null while they are being written.</summary>
    public string? Revision { get; init; }

    /// <summary>The secrets that were replaced while a host was down; null for none.</summary>
    public IReadOnlyList<MissedSecret>? MissedSecrets { get; init; }
}

/// <summary>A secret whose value on a host is outdated.</summary>
/// <param name="Host">The host's name in the file.</param>
/// <param name="Name">The secret's name.</param>
public sealed record MissedSecret(string Host, string Name);

/// <summary>The plain settings that a release's deployment replaced. Older versions keep them.</summary>
/// <param name="Release">The release's version.</param>
/// <param name="Values">The values before it.</param>
/// <param name="Added">The names that were not set before it.</param>
public sealed record ReplacedSettings(Version Release, IReadOnlyDictionary<string, string> Values, IReadOnlyList<string> Added);

/// <summary>How to reach a host after it has been deleted from a deployment file.</summary>
/// <param name="Id">The node's id.</param>
/// <param name="Name">Its name in the file or inventory.</param>
/// <param name="Host">The host that is given to SSH.</param>
/// <param name="Port">The SSH port; null for that of the SSH configuration.</param>
/// <param name="User">The SSH user; null for that of the SSH configuration.</param>
public sealed record DeployedHost(string Id, string Name, string Host, int? Port = null, string? User = null);

/// <summary>An application's deployment on one node.</summary>
/// <param name="Record">Null if no deployment file has been applied.</param>
/// <param name="HasCheckpoint">Whether a change is unfinished.</param>
/// <param name="Digests">For each secret, the hexadecimal HMAC-SHA256 of its value, keyed with the request's salt.</param>
public sealed record DeploymentInfo(DeploymentRecord? Record, bool HasCheckpoint, IReadOnlyDictionary<string, string> Digests)
{
    /// <summary>One entry for each release that upgraded the node, oldest first.</summary>
    public IReadOnlyList<ReplacedSettings>? Replaced { get; init; }

    /// <summary>Whether the node runs the active version's worker.</summary>
    public bool? RunsWorker { get; init; }
}

/// <summary>Allows or forbids an application's worker on a node.</summary>
/// <param name="RunsWorker">If false, the response waits until the worker has exited.</param>
public sealed record SetWorkerRequest(bool RunsWorker);

/// <summary>Stores a deployment record.</summary>
/// <param name="Record">The record.</param>
/// <param name="Checkpoint">True saves the application's settings and gateway settings for a restore, unless earlier ones are
/// saved. False discards them, and so does the end of the next rollout.</param>
public sealed record SetDeploymentRequest(DeploymentRecord Record, bool Checkpoint)
{
    /// <summary>Another node's <see cref="DeploymentInfo.Replaced"/>, for a node that missed releases; null to keep its
    /// own.</summary>
    public IReadOnlyList<ReplacedSettings>? Replaced { get; init; }
}

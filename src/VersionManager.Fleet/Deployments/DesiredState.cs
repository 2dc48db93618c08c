using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>What a deployment file and the command line ask for.</summary>
/// <param name="Release">The release.</param>
/// <param name="Options">How to roll it out.</param>
/// <param name="File">The file's name, without its folder.</param>
/// <param name="Nonce">Random text: the salt of the secrets' digests, the id of a new deployment, and this run's revision and
/// lock token.</param>
internal sealed record DesiredState(ReleaseManifest Release, RolloutOptions Options, string File, string Nonce)
{
    /// <summary>Starts the name of a secret's environment variable. Without it, a developer's own DATABASE_URL would replace the
    /// one in production.</summary>
    public const string SecretPrefix = "VM_SECRET_";

    /// <summary>The settings and secrets. Null is a secret that the nodes must have already.</summary>
    public Dictionary<string, SetSettingRequest?> Settings { get; init; } = [];

    public IReadOnlyList<string> ReplacedSecrets { get; init; } = [];

    public SetGatewayRequest Gateway { get; init; } = new();

    /// <summary>The host path of each shared folder, by its path in the guest.</summary>
    public IReadOnlyDictionary<string, string> Folders { get; init; } = new Dictionary<string, string>();

    /// <summary>The name of the only host that runs the worker; null for all.</summary>
    public string? WorkerHost { get; init; }

    /// <summary>The names of the file's hosts, including those that the command does not select.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Those that the file's own Rollout.Tag leaves out.</summary>
    public IReadOnlyList<string> Untagged { get; init; } = [];

    /// <summary>Whether this shell lacks the release's files, so that a node fetches them from one that runs it.</summary>
    public bool IsFromNodes { get; init; }

    public bool MayInstall { get; init; }

    public string Name => $"{Release.Application} {Release.Version}";

    public IEnumerable<string> Secrets => Settings.Where(entry => entry.Value?.IsSecret != false).Select(entry => entry.Key);

    public bool RunsWorkerOn(string host) => WorkerHost?.Equals(host, StringComparison.OrdinalIgnoreCase) != false;

    /// <summary>Whether an older version runs, and misses no data if it is stopped and started.</summary>
    public bool IsStandby(AppVersionInfo known) =>
        known is { State: AppVersionState.Running, IsRestartable: true }
        && known.Version < Release.Version
        && !Release.NeedsCutover();
}

using System.Security.Cryptography;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Compose.Plans;

/// <summary>How far an upgrade has got. Each is recorded before its work begins. The names are stored.</summary>
public enum Step
{
    /// <summary>The source gets the settings for replication, and restarts. An interruption reverts this step.</summary>
    Configuring,

    /// <summary>The target is filled and verified, up to the last write. An interruption reverts this step.</summary>
    Copying,

    /// <summary>The target has every write, and takes the source's place. An interruption no longer reverts.</summary>
    Switching,

    /// <summary>The target serves, and the copy's replication is removed or reversed.</summary>
    CleaningUp,

    /// <summary>The source follows until the operator finishes or goes back.</summary>
    Following,

    /// <summary>Replication is removed from both servers.</summary>
    Finishing,

    /// <summary>The source's data is set aside, and the files of the upgrade are deleted.</summary>
    Retiring,
}

/// <summary>What the upgrade needs to know of the running server.</summary>
/// <param name="Port">Its TCP port, which also names its sockets.</param>
/// <param name="NeedsPassword">Whether its socket asks the superuser for one.</param>
/// <param name="Initdb">The arguments with which initdb makes a similar cluster.</param>
/// <param name="Settings">The lines of postgresql.conf that both servers get until the upgrade ends.</param>
public sealed record ServerProfile(int Port, bool NeedsPassword, string[] Initdb, string Settings)
{
    /// <summary>The role that initdb has made. POSTGRES_USER may name another.</summary>
    public string? Superuser { get; init; }

    /// <summary>The method without replication; null if the server cannot have one.</summary>
    public RestartPlan? Restart { get; init; }

    /// <summary>Whether replication may start from a copy of the files, which needs the older image's programs.</summary>
    public bool CopiesFiles { get; init; }

    public static readonly Rule ArchiveNeedsBaseBackup = Rule.Warning(
        Harm.None,
        "The WAL archive cannot restore across the switch.",
        "Take a new base backup afterwards."
    );
}

/// <summary>The project that the operator has confirmed. A recovery uses it, whatever the files have by then.</summary>
/// <param name="Folder">Finds it when the files cannot be read.</param>
/// <param name="Service">The service's name.</param>
/// <param name="Model">The output of <c>docker compose config</c>, with its passwords.</param>
internal sealed record SavedProject(string Folder, string Service, string Model)
{
    public Service Read() => Plans.Service.Choose(Model, Service);
}

/// <summary>An upgrade in progress. It is kept on the host, where the server's account cannot change it.</summary>
/// <param name="Id">The cutover's id, 16 hexadecimal digits.</param>
/// <param name="Volume">The name of the volume, or the path of the host's folder.</param>
/// <param name="Source">The version that served at the start.</param>
/// <param name="Target">The version that is to serve.</param>
/// <param name="IsForward">False when going back.</param>
public sealed record Journal(string Id, string Volume, Release Source, Release Target, bool IsForward)
{
    public const int CurrentFormat = 1;

    public int Format { get; set; } = CurrentFormat;

    public Step Step { get; init; }

    public ServerProfile? Profile { get; init; }

    /// <summary>When going back to a target that follows, the id of the upgrade that made it; else null.</summary>
    public string? UpgradeId { get; init; }

    /// <summary>Whether reverse replication has started. It may have ended since.</summary>
    public bool HasFollower { get; init; }

    /// <summary>Whether this switch replicates nothing. It converts a copy of the files, or goes back with a dump.</summary>
    public bool Restarts { get; init; }

    [JsonIgnore]
    public bool Converts => Restarts && IsForward;

    /// <summary>Whether pg_upgrade may run, before the pause or in it.</summary>
    [JsonIgnore]
    public bool RunsOlderPrograms => Converts || (IsForward && UpgradeId is null && Profile is { CopiesFiles: true });

    /// <summary>The recipe's option of that name.</summary>
    [JsonIgnore]
    public string CopyMethod =>
        Restarts ? RestartPlan.Value
        : RunsOlderPrograms ? Options.GetValueOrDefault(RestartPlan.Setting, "auto")
        : "logical";

    /// <summary>That of the source's container, which a revert restores.</summary>
    public string? RestartPolicy { get; init; }

    /// <summary>The recipe's options, without passwords.</summary>
    public Dictionary<string, string> Options { get; set; } = [];

    /// <summary>The version that has the clients, or is about to get them.</summary>
    [JsonIgnore]
    public Release Active => Step >= Step.Switching ? Target : Source;

    [JsonIgnore]
    public Release Inactive => Step >= Step.Switching ? Source : Target;

    [JsonIgnore]
    public Release Newer => IsForward ? Target : Source;

    [JsonIgnore]
    public Release Older => IsForward ? Source : Target;

    public static string NewId() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>Starts going back from <see cref="Step.Following"/>.</summary>
    public Journal Reverse(string id, Release older) =>
        this with
        {
            Id = id,
            UpgradeId = Id,
            Source = Target,
            Target = older with { Label = Source.Label },
            IsForward = false,
            Restarts = false,
            Step = Step.Copying,
        };

    /// <summary>Whether a failed replication leaves a way without it. A follower's data is worth more than one attempt.</summary>
    public bool CanFallBack(TimeSpan maxPause) => !Restarts && (IsForward ? Profile!.Restart?.Pause <= maxPause : !HasFollower);

    /// <summary>Undoes <see cref="Reverse"/>.</summary>
    public Journal ResumeFollowing() =>
        this with
        {
            Id = UpgradeId!,
            UpgradeId = null,
            Source = Target,
            Target = Source,
            IsForward = true,
            Step = Step.Following,
        };
}

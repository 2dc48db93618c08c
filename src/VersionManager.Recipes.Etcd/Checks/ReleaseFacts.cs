using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>What a supervisor notes: etcd's version, its ports, its quota, and the type of token that is stated.</summary>
internal sealed record StartRecord(string Etcd, string Ports, long Quota, string Token)
{
    public static StartRecord? Parse(string text) =>
        text.TrimEnd('\n').Split(' ') is [string etcd, string ports, string quota, string token]
            ? new(etcd, ports, long.TryParse(quota, out long bytes) && bytes != 0 ? bytes : 2L << 30, token)
            : null;
}

/// <summary>What a version's state folder shows.</summary>
internal sealed record Release(
    string Version,
    StartRecord? Start,
    bool HasOtherUser,
    bool HasSupervisor,
    bool RecordsSettings,
    bool IsActive,
    bool ManagesWrites
);

/// <summary>What the check knows before it connects. The ports are those of the version in which it runs.</summary>
internal sealed record ReleaseFacts(Release Source, Release Target, bool IsForward, bool RunsInTarget, string Ports)
{
    public static readonly Rule OtherUser = Rule.Refusal(
        "Version {target} runs as another user.",
        "Both releases need the same -User."
    );
    public static readonly Rule TargetWithoutRecipe = Rule.Refusal(
        "Version {target} was not started by the etcd recipe and cannot restore a snapshot.",
        "To go back, publish its etcd with -Recipe etcd under a higher version number."
    );
    public static readonly Rule TargetRecipeTooOld = Rule.Refusal(
        "Version {target} has the recipe of VersionManager 0.2.0, which this one cannot switch to.",
        TargetWithoutRecipe.Remedy
    );
    public static readonly Rule NoSupervisor = Rule.Refusal(
        "The start command of version {version} must end with 'exec recipe/start.sh'."
    );
    public static readonly Rule TargetActive = Rule.Refusal("Version {target} has not been deactivated.");
    public static readonly Rule StartedOnFullDisk = Rule.Refusal(
        "Version {target} started on a full disk.",
        "Restart its guest."
    );
    public static readonly Rule OtherPorts = Rule.Refusal("Version {target} uses the ports {ports}, not {expected}.");
    public static readonly Rule AlarmStays = Rule.Warning(
        Harm.None,
        "After the switch, an alarm blocks writes to version {source}.",
        "If you go back while version {target} is down, run 'etcdctl alarm disarm'."
    );
    public static readonly Rule NoRollback = Rule.Warning(
        Harm.Loss,
        "The way back will be refused, because version {source} {obstacle}.",
        "To keep it open, first restart that version with the new release's recipe, user and access rules."
    );

    /// <summary>Names only the first cause, because it also hides the files that the later ones ask for.</summary>
    public IEnumerable<Finding> Decide() =>
        Target.HasOtherUser ? [OtherUser.Of(Target.Version)]
        : !IsForward && !Target.HasSupervisor ? [TargetWithoutRecipe.Of(Target.Version)]
        : !IsForward && !Target.ManagesWrites ? [TargetRecipeTooOld.Of(Target.Version)]
        : (RunsInTarget ? Target : Source) is { HasSupervisor: false } own ? [NoSupervisor.Of(own.Version)]
        : Target.IsActive ? [TargetActive.Of(Target.Version)]
        : Target.Start is null ? [StartedOnFullDisk.Of(Target.Version)]
        : Target.Start.Ports != Ports ? [OtherPorts.Of(Target.Version, Target.Start.Ports, Ports)]
        : [];

    public IEnumerable<Finding> DecideWayBack(bool hasAuthentication)
    {
        if (!Source.ManagesWrites)
            yield return AlarmStays.Of(Source.Version, Target.Version);
        string? obstacle =
            Source.HasOtherUser ? "runs as another user"
            : !Source.HasSupervisor ? "was not started by the etcd recipe"
            : !Source.ManagesWrites ? "has the recipe of VersionManager 0.2.0"
            : hasAuthentication && Source.Start?.Token == "" ? "does not state ETCD_AUTH_TOKEN"
            : null;
        if (obstacle is not null)
            yield return NoRollback.Of(Source.Version, obstacle);
    }
}

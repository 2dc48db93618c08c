using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Settings;

/// <summary>The earlier settings of one application that still matter. It exists once a setting has changed.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Guests">The guests that started before a change. All others have the current settings.</param>
/// <param name="Undone">The changes that were rolled back, until the same name is changed again.</param>
/// <param name="Working">What a rollback restores; null if that is the current settings, or no version has served.</param>
/// <param name="Rollout">The latest failed rollout that needs no further rollback of settings.</param>
internal sealed record SettingHistory(
    string Application,
    IReadOnlyList<GuestSettings> Guests,
    IReadOnlyList<UndoneChange> Undone,
    IReadOnlyList<Setting>? Working = null,
    string? Rollout = null
)
{
    /// <summary>What a deployment file has added; null if none was applied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeploymentRecord? Deployment { get; init; }

    /// <summary>Null unless a deployment is unfinished.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Checkpoint? Checkpoint { get; init; }

    /// <summary>What the deployments of releases have replaced, oldest first; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ReleaseChange>? Releases { get; init; }

    /// <summary>A version that came from a peer without its settings; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Version? Missed { get; init; }

    /// <summary>Whether a deployment file has placed the worker on another node.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RunsNoWorker { get; init; }

    /// <summary>Every value that it keeps.</summary>
    [JsonIgnore]
    public IEnumerable<Setting> Kept =>
        Guests
            .SelectMany(guest => guest.Actual.Concat(guest.Working))
            .Concat(Working ?? [])
            .Concat(Checkpoint?.Settings ?? [])
            .Concat((Releases ?? []).SelectMany(change => change.Before))
            .Concat(Undone.Select(change => change.Setting).OfType<Setting>());

    /// <summary>The names that only one list has, or whose values differ, in order.</summary>
    public static string[] Differences(IReadOnlyList<Setting> first, IReadOnlyList<Setting> second) =>
        [
            .. first
                .Concat(second)
                .CountBy(setting => (setting.Name, setting.Value))
                .Where(count => count.Value == 1)
                .Select(count => count.Key.Name)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>The history after an operator has changed a setting.</summary>
    /// <param name="name">The setting's name.</param>
    /// <param name="setting">Its new value; null if it was removed.</param>
    /// <param name="noRollback">Whether rollbacks keep the change.</param>
    public SettingHistory After(string name, Setting? setting, bool noRollback)
    {
        bool isDeployed = !noRollback && Checkpoint is not null && Deployment?.Settings.Contains(name) == true;
        return this with
        {
            // A change by hand applies to all versions.
            Releases = isDeployed ? Releases : Releases?.Select(change => change.Without([name])).ToArray(),
            Guests = [.. Guests.Select(guest => guest with { Working = Changed(guest.Working) })],
            Undone = [.. Undone.Where(change => change.Name != name)],
            Working = Working is null ? null : Changed(Working),
            Checkpoint = Checkpoint is null ? null : Checkpoint with { Settings = Changed(Checkpoint.Settings) },
        };

        // A rollback must not reveal a value that has since been declared secret.
        Setting[] Changed(IReadOnlyList<Setting> settings) =>
            noRollback
                ? [.. settings.Where(old => old.Name != name).Append(setting).OfType<Setting>()]
                :
                [
                    .. settings.Select(old =>
                        setting is { IsSecret: true } && (old.Name, old.Value) == (name, setting.Value) ? setting : old
                    ),
                ];
    }
}

/// <summary>The settings of a guest that started before a change.</summary>
/// <param name="Version">Its version.</param>
/// <param name="Started">When it was booted, which tells it from later guests of the version.</param>
/// <param name="Actual">What its application was started with.</param>
/// <param name="Working">The same, plus the later changes that rollbacks keep.</param>
internal sealed record GuestSettings(
    Version Version,
    DateTimeOffset Started,
    IReadOnlyList<Setting> Actual,
    IReadOnlyList<Setting> Working
)
{
    public bool IsOf(GuestInfo guest) => guest.Version == Version && guest.Started == Started;
}

/// <summary>What a failed deployment restores.</summary>
/// <param name="Settings">The settings before it.</param>
/// <param name="Gateway">The gateway's settings before it.</param>
/// <param name="Rollout">The latest rollout before it; null for none.</param>
/// <param name="Deployment">The record before it; null for none.</param>
internal sealed record Checkpoint(
    IReadOnlyList<Setting> Settings,
    SetGatewayRequest Gateway,
    string? Rollout = null,
    DeploymentRecord? Deployment = null
)
{
    /// <summary>The version that the settings belonged to; null for a first deployment.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Version? Version { get; init; }

    /// <summary>Drops what a failed run took over from the operator, so that reverting the file keeps it.</summary>
    public DeploymentRecord Disown(DeploymentRecord record) =>
        record with
        {
            Settings = [.. record.Settings.Except(Settings.Select(setting => setting.Name).Except(Deployment?.Settings ?? []))],
            Gateway = [.. record.Gateway.Intersect(Deployment?.Gateway ?? [])],
            Version = Version,
            Revision = Deployment?.Revision,
        };
}

/// <summary>A change that was rolled back.</summary>
/// <param name="Name">The setting's name.</param>
/// <param name="Setting">The value that the operator had set; null for a removal.</param>
/// <param name="Rollout">The rollout that failed; null for a restart.</param>
internal sealed record UndoneChange(string Name, Setting? Setting = null, string? Rollout = null)
{
    /// <summary>The version whose deployment failed. It keeps the change, for a repair or a later start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Version? Version { get; init; }
}

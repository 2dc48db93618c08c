using System.Text.Json.Serialization;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts.Control;

/// <summary>Requests a cutover or its plan: <c>POST /v1/traffic/{application}/switch</c> and <c>.../plan</c>.</summary>
/// <param name="Version">The version that is to get the clients.</param>
/// <param name="MaxPauseMilliseconds">The pause limit; null for that of the release.</param>
/// <param name="AcceptDataLoss">Allows the switch if the data cannot be copied. Data that can be copied still is.</param>
/// <param name="SkipMigration">Runs no check, copy or verify hook. Needs <paramref name="AcceptDataLoss"/>.</param>
/// <param name="Exclude">The addresses of members that are left out, and accept no clients afterwards.</param>
/// <param name="Include">The addresses of excluded members to admit again. The version must be the active one.</param>
/// <param name="Members">The addresses of nodes that may be members, besides those that the node knows.</param>
public sealed record SwitchRequest(
    Version Version,
    long? MaxPauseMilliseconds = null,
    bool AcceptDataLoss = false,
    bool SkipMigration = false,
    IReadOnlyList<string>? Exclude = null,
    IReadOnlyList<string>? Include = null,
    IReadOnlyList<string>? Members = null
)
{
    /// <summary>The operator's signature of the plan; null for none.</summary>
    public CutoverSignature? Signature { get; init; }

    /// <summary>The ids of the harmful findings that the operator accepts, or kinds of harm; null for none.</summary>
    public IReadOnlyList<string>? Accept { get; init; }

    /// <summary>Makes the cutover wait after its pre-copy. Only <c>POST .../copy</c> accepts it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CopyOnly { get; init; }
}

/// <summary>What a cutover would do.</summary>
/// <param name="From">The active version; null if there is none.</param>
/// <param name="To">The target version.</param>
/// <param name="IsNeeded">False if the target is active and the members stay the same.</param>
/// <param name="Members">The addresses of the members that would switch together.</param>
/// <param name="Excluded">The addresses of the members that would be left out.</param>
/// <param name="LosesData">Whether writes to the active version would be missing in the target.</param>
/// <param name="MaxPauseMilliseconds">The pause limit.</param>
/// <param name="Notes">Warnings, and the last line that each member's check hook printed.</param>
public sealed record SwitchPlan(
    Version? From,
    Version To,
    bool IsNeeded,
    IReadOnlyList<string> Members,
    IReadOnlyList<string> Excluded,
    bool LosesData,
    long MaxPauseMilliseconds,
    IReadOnlyList<string> Notes
)
{
    /// <summary>The generation of the cluster after the commit, or of the node if it switches by itself.</summary>
    public long Generation { get; init; }

    /// <summary>The warnings of the members' check hooks.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>What the notes say, one fact at a time; null if no check hook has printed any.</summary>
    public IReadOnlyList<PlanFact>? Facts { get; init; }

    /// <summary>The source's open connections.</summary>
    public IReadOnlyList<PlannedClients>? Clients { get; init; }

    /// <summary>Whether the members switch together.</summary>
    public bool IsClustered { get; init; }

    /// <summary>Whether members that were excluded run the rejoin hook.</summary>
    public bool Rejoins { get; init; }

    /// <summary>Whether the cutover would wait after its pre-copy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CopyOnly { get; init; }

    /// <summary>The findings and the kinds of harm that the hooks will let pass; null for none.</summary>
    public IReadOnlyList<string>? Accept { get; init; }

    /// <summary>If data is lost: when and why the target stopped following, or else its last lag; null if unknown.</summary>
    public string? LastLag { get; init; }

    /// <summary>The text that an operator signs. Nodes that switch by themselves can share one signature.</summary>
    /// <param name="application">The application's name.</param>
    /// <param name="expires">See <see cref="CutoverSignature.Expires"/>.</param>
    public string Statement(string application, long expires) =>
        $"cutover application={application} from={From} to={To} generation={Generation} "
        + $"members={string.Join(',', IsClustered ? Members : [])} excluded={string.Join(',', Excluded)} "
        + $"losesData={(LosesData ? 1 : 0)} rejoins={(Rejoins ? 1 : 0)} maxPause={MaxPauseMilliseconds} expires={expires}"
        + (Accept is null ? "" : $" accept={string.Join(',', Accept)}")
        + (CopyOnly ? " copyOnly=1\n" : "\n");
}

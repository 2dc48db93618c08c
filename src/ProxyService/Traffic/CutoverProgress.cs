using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;

namespace VersionManager.ProxyService.Traffic;

/// <summary>What one member observed of a cutover. It is not stored.</summary>
/// <param name="Id">The cutover.</param>
/// <param name="Phase">The last phase that the member reached.</param>
/// <param name="Hook">What its running hook reported.</param>
/// <param name="IsFinished">Whether it has applied the decision, and tried to resume clients and clean up.</param>
/// <param name="Problem">Why its clients did not resume.</param>
/// <param name="Pause">How long they waited.</param>
/// <param name="HookTime">The part of the pause spent in hooks.</param>
/// <param name="DrainTime">The part of the pause spent closing connections.</param>
/// <param name="Verification">What its hooks have compared; null for nothing.</param>
internal sealed record CutoverProgress(
    string Id,
    CutoverPhase Phase = CutoverPhase.Check,
    CommandProgress? Hook = null,
    bool IsFinished = false,
    string? Problem = null,
    TimeSpan? Pause = null,
    TimeSpan HookTime = default,
    TimeSpan DrainTime = default,
    IReadOnlyList<VerificationInfo>? Verification = null
)
{
    /// <summary>The timestamp at which the pause started; null outside it.</summary>
    [JsonIgnore]
    public long? PausedAt { get; init; }

    /// <summary>The warnings of its check hook, one per line; null for none.</summary>
    [JsonIgnore]
    public string? Warnings { get; init; }
}

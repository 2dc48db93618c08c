using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>A committed or waiting cutover. Its times are null if it waits, or the daemon restarted before it could measure
/// them.</summary>
/// <param name="Node">The node that reported it. A coordinator reports the longest times of all members.</param>
/// <param name="Application">The application's name.</param>
/// <param name="From">The version that had the clients; null if none did.</param>
/// <param name="To">The version that has them now.</param>
/// <param name="Members">The addresses of the nodes that switched together.</param>
/// <param name="Pause">How long clients waited.</param>
/// <param name="HookTime">The part of the pause spent in hooks.</param>
/// <param name="DrainTime">The part of the pause spent draining and closing client connections.</param>
/// <param name="Id">The cutover's id, as in the nodes' logs.</param>
public sealed record AppCutover(
    string Node,
    string Application,
    Version? From,
    Version To,
    IReadOnlyList<string> Members,
    TimeSpan? Pause,
    TimeSpan? HookTime,
    TimeSpan? DrainTime,
    string Id
)
{
    /// <summary>Whether only the pre-copy is complete, so that <see cref="From"/> still has the clients.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>What the hooks of each member have compared. Empty if they compared nothing.</summary>
    public IReadOnlyList<VerificationInfo> Verification { get; init; } = [];

    /// <summary>The largest comparison, and the number of objects that were repaired or left out, in one line.</summary>
    public string? VerificationSummary { get; init; }

    internal static AppCutover Of(string node, CutoverInfo cutover) =>
        new(
            node,
            cutover.Application,
            cutover.From,
            cutover.To,
            cutover.Members,
            Time(cutover.PauseMilliseconds),
            Time(cutover.HookMilliseconds),
            Time(cutover.DrainMilliseconds),
            cutover.Id
        )
        {
            IsWaiting = cutover.IsWaiting,
            Verification = cutover.Verification ?? [],
            VerificationSummary = VerificationText.Summary(cutover.Verification),
        };

    private static TimeSpan? Time(double? milliseconds) => milliseconds is { } value ? TimeSpan.FromMilliseconds(value) : null;
}

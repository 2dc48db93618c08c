using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>Formats the progress of a cutover.</summary>
internal static class CutoverText
{
    /// <summary>The phase, the replication lag and the hook's message.</summary>
    public static string Status(CutoverInfo cutover) =>
        cutover.Phase
        + (cutover.LagBytes is { } lag ? $", lag {Size(lag)}" : "")
        + (cutover.Message is { } text ? $": {text}" : "");

    private static string Size(long bytes) =>
        bytes switch
        {
            < 1024 => $"{bytes} B",
            < 1024 * 1024 => $"{bytes / 1024d:N1} KB",
            _ => $"{bytes / 1024d / 1024:N1} MB",
        };
}

namespace VersionManager.Fleet;

/// <summary>The result of a command on a node.</summary>
/// <param name="ExitStatus">0 for success; -1 when a signal ended it.</param>
/// <param name="Output">The standard output.</param>
/// <param name="Error">The standard error.</param>
internal sealed record RemoteResult(int ExitStatus, string Output, string Error)
{
    /// <summary>The reason of a failure, in one line.</summary>
    public string Reason =>
        (Error.Trim().Length > 0 ? Error : Output).Trim().Split('\n', StringSplitOptions.RemoveEmptyEntries) is [_, ..] lines
            ? string.Join(" ", lines.TakeLast(3).Select(line => line.Trim()))
            : $"exit status {ExitStatus}";
}

namespace VersionManager.Fleet;

/// <summary>The result of <c>Invoke-DatabaseUpgrade</c> on a host. What this run has not done is null.</summary>
/// <param name="Node">The host.</param>
/// <param name="Port">The server's TCP port; 0 if it has none.</param>
/// <param name="From">The version that served before this run.</param>
/// <param name="To">The version that serves now.</param>
/// <param name="IsManaged">Whether the server still runs under the daemon, beside the other version.</param>
public sealed record DatabaseUpgrade(string Node, int Port, Version? From, Version To, bool IsManaged)
{
    /// <summary>The systemd unit that runs the server; null while it is managed, and on a host without systemd.</summary>
    public string? Unit { get; init; }

    /// <summary>What was compared before the copy got the clients.</summary>
    public string? Verification { get; init; }

    /// <summary>How long clients waited while the server restarted under the daemon.</summary>
    public TimeSpan? ImportPause { get; init; }

    /// <summary>How long clients waited while they were moved to the copy.</summary>
    public TimeSpan? SwitchPause { get; init; }

    /// <summary>How long clients waited while the server restarted as a service of the host.</summary>
    public TimeSpan? ExportPause { get; init; }

    /// <summary>The service's data folder.</summary>
    public string? Data { get; init; }

    /// <summary>The folder with the data of the previous version, which lacks the later writes.</summary>
    public string? OldData { get; init; }

    /// <summary>What else has changed, and what remains for the operator, a sentence each.</summary>
    public IReadOnlyList<string> NextSteps { get; init; } = new TextList<string>([]);
}

namespace VersionManager.ProxyService.State;

/// <summary>The time in which <c>Install-VmNode</c> may still reject this daemon. It restores only state files, so changes to the
/// host that an earlier release cannot undo must wait.</summary>
internal sealed class InstallProbation(string runFolder, TimeProvider clock)
{
    // An installer that has lost its connection leaves its backup behind, and rejects nothing.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly long _started = clock.GetTimestamp();

    /// <summary>The installer's backup, which it deletes when it accepts the daemon (<c>DaemonReplacement</c>).</summary>
    public string Backup { get; } = Path.Combine(runFolder, "previous-state");

    public bool IsRunning => clock.GetElapsedTime(_started) < Limit && Directory.Exists(Backup);
}

using System.Management.Automation;
using VersionManager.Contracts.Releases;

namespace VersionManager.Cmdlets;

// The parameters for hooks and migration.
public sealed partial class NewAppReleaseCommand
{
    /// <summary>A command line that exits with 0 while the application is healthy.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? HealthHook { get; set; }

    /// <summary>How long the application may take to listen and become healthy, in seconds, 1 to 3600. By default it has five
    /// minutes to listen, and then 50 seconds to become healthy.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateRange(1, ReleaseChecks.LongestTimeoutSeconds)]
    [NumberTransformation]
    public int? StartupTimeoutSec { get; set; }

    /// <summary>How long the application may take to exit before it is killed, in seconds, 0 to 3600. The default is the
    /// recipe's, or 30 with -Worker, or else the node's stopGraceSeconds.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateRange(0, ReleaseChecks.LongestTimeoutSeconds)]
    [NumberTransformation]
    public int? StopTimeoutSec { get; set; }

    /// <summary>A command line that copies state from an older version.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? MigrateHook { get; set; }

    /// <summary>A command line that runs after the migrate hook: it reads the copied state back through this version, and fails
    /// if something is missing.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? VerifyHook { get; set; }

    /// <summary>Whether nodes start the migration by themselves (Automatic, the default), or wait for Start-StateMigration
    /// (Manual). A manual cutover waits for Switch-AppVersion. With Once, for the strategy Single, Invoke-AppUpgrade runs the
    /// hook on one node before the version starts anywhere.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public MigrationStart MigrationStart { get; set; }

    /// <summary>How long one attempt of the migration may take, in seconds, up to a week. The default is the recipe's, or the
    /// node's migrationTimeoutSeconds, initially six hours.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateRange(1, ReleaseMigration.LongestTimeoutSeconds)]
    [NumberTransformation]
    public int? MigrationTimeoutSec { get; set; }

    /// <summary>A command line that fails if a cutover cannot copy the data. It must change nothing.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? CheckHook { get; set; }

    /// <summary>A command line that copies the data back to an older version in a cutover.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? ReverseHook { get; set; }

    /// <summary>A command line that runs before a cutover pauses clients, for example to pause a pooler.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? PauseHook { get; set; }

    /// <summary>A command line that undoes the pause hook after a cutover, whatever its outcome.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? ResumeHook { get; set; }

    /// <summary>A command line that removes what a cutover set up, whatever its outcome.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? CleanupHook { get; set; }

    /// <summary>A command line that brings an excluded member up to date, for Switch-AppVersion -Include.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? RejoinHook { get; set; }

    /// <summary>A command line that keeps the older version up to date after a cutover, so that a rollback is quick.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? FollowHook { get; set; }

    /// <summary>A command line that runs when this version gets the clients, for example to start scheduled jobs.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? ActivateHook { get; set; }

    /// <summary>A command line that runs when this version loses its clients, or starts without any.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? DeactivateHook { get; set; }

    /// <summary>How long a cutover may pause clients before it is aborted, up to an hour: seconds, a TimeSpan, or text such as
    /// '500ms' or '2s'. The default is the recipe's limit, or 10 seconds.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [PauseTransformation]
    public TimeSpan? MaxPause { get; set; }

    /// <summary>The hooks that run only on the cutover leader. Requires -Clustered.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateSet("check", "migrate", "reverse", "verify", "pause", "resume", "cleanup")]
    public string[]? OncePerFleet { get; set; }

    /// <summary>A command line that undoes a write which another version refused: docs/reference/gateway-fan-out.md.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? CompensateHook { get; set; }

    /// <summary>
    /// A command line that repairs one write of a bad version, for Repair-AppWrite: docs/reference/repairing.md.
    /// </summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? RepairHook { get; set; }

    /// <summary>A command line that asks the application to exit. Without one, -StopSignal is sent.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? StopHook { get; set; }
}

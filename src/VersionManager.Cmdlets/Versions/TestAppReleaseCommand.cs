using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

/// <summary>Checks a release's manifest, files, scripts and signature, and optionally rehearses the upgrade.</summary>
/// <remarks>Without -Rehearse, no node is contacted. A rehearsal outputs one result for each node, in place of the
/// checks that passed.</remarks>
/// <example>
/// <code>Test-AppRelease ./build/2.0 -ErrorAction Stop</code>
/// <para>Lists the results, and stops a CI script if a required check fails.</para>
/// </example>
/// <example>
/// <code>if (Test-AppRelease ./build/2.0 -Quiet) { Publish-AppVersion ./build/2.0 -Node n1 }</code>
/// <para>Publishes the release only if it passes.</para>
/// </example>
/// <example>
/// <code>Test-AppRelease ./build/2.0 -Rehearse -Node n1</code>
/// <para>Migrates a copy of the real data, and reports the duration, the disk space and the pause to expect.</para>
/// </example>
[Cmdlet(VerbsDiagnostic.Test, "AppRelease", SupportsShouldProcess = true, DefaultParameterSetName = OfflineSet)]
[OutputType(typeof(ReleaseCheck), typeof(bool), typeof(AppRehearsal))]
public sealed partial class TestAppReleaseCommand : VmCmdlet
{
    private string? _allowedSigners;

    /// <summary>The folders of releases that <c>New-AppRelease</c> made.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Path { get; set; } = [];

    /// <summary>Requires a signature by one of these publishers: public keys or allowed signers files, as for
    /// <c>Install-VmNode</c>.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[]? AllowedSigner { get; set; }

    /// <summary>The patterns that were given to <c>New-AppRelease</c>. Matching files are not reported as unpublished.</summary>
    [Parameter]
    [SupportsWildcards]
    [TextTransformation]
    public string[]? Exclude { get; set; }

    /// <summary>Returns only true or false for each release, and writes no error if a check fails.</summary>
    [Parameter]
    public SwitchParameter Quiet { get; set; }

    /// <inheritdoc/>
    protected override void BeginProcessing() =>
        _allowedSigners = LoadArgument(
            AllowedSigner,
            AllowedSigners.Load,
            "AllowedSignerInvalid",
            ErrorCategory.InvalidData
        )?.Text;

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        foreach (string folder in Path.Select(SessionState.Path.GetUnresolvedProviderPathFromPSPath))
        {
            if (Rehearse)
                _rehearsals.AddRange(Node.Select(node => (folder, node)));
            else
                Report(folder, Inspect(folder));
        }
    }

    private IReadOnlyList<ReleaseCheck> Inspect(string folder) =>
        new ReleaseInspection(folder, Exclude ?? [], _allowedSigners, TimeProvider.System).Run(Cancellation);

    private void Report(string folder, IReadOnlyList<ReleaseCheck> checks)
    {
        ReleaseCheck[] failed = [.. checks.Where(check => check is { Passed: false, Required: true })];
        if (Quiet)
        {
            WriteObject(failed.Length == 0);
            return;
        }
        WriteObject(checks, enumerateCollection: true);
        if (failed.Length == 0)
            return;
        IEnumerable<string> firstOfEach = failed.DistinctBy(check => check.Check).Select(check => check.Detail);
        string message = $"The release in '{folder}' failed its checks. {string.Join('\n', firstOfEach)}";
        WriteError(ErrorRecords.Of(new ReleaseException(ReleaseErrorKind.ReleaseCheckFailed, folder, message), folder));
    }
}

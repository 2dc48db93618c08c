using System.Management.Automation;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Cmdlets;

public sealed partial class TestAppReleaseCommand : IShadowParameters
{
    private const string OfflineSet = "Offline",
        RehearsalSet = "Rehearsal";

    private readonly List<(string Folder, NodeReference Node)> _rehearsals = [];

    /// <summary>Also rehearses the upgrade on nodes: starts a shadow, migrates the real state into it, verifies it, runs the
    /// checks and removes it. Clients are never paused.</summary>
    [Parameter(Mandatory = true, ParameterSetName = RehearsalSet)]
    public SwitchParameter Rehearse { get; set; }

    /// <summary>The nodes to rehearse on. For a clustered release, name all members.</summary>
    [Parameter(
        Mandatory = true,
        ParameterSetName = RehearsalSet,
        ValueFromPipeline = true,
        ValueFromPipelineByPropertyName = true
    )]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public NodeReference[] Node { get; set; } = [];

    /// <summary>Scripts that check the migrated shadows, for example with Invoke-VmGuest. They work like the gates of
    /// Invoke-AppUpgrade.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [Alias("Gate")]
    [ValidateNotNullOrEmpty]
    public ScriptBlock[]? Check { get; set; }

    /// <summary>How long each check may take, in seconds, 1 to 86400. The default is 600.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [ValidateRange(1, 86400)]
    [NumberTransformation]
    public int CheckTimeoutSec { get; set; } = 600;

    /// <summary>What the shadow may connect to, as for Publish-AppVersion.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [ValidateOutbound]
    public string[]? AllowOutbound { get; set; }

    /// <summary>Migrates a shadow with the single strategy despite -AllowOutbound. Use it only if the shadow has a database of
    /// its own.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    public SwitchParameter AllowWrites { get; set; }

    /// <summary>The shadow's memory limit, as for Publish-AppVersion.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [MemoryTransformation]
    [ValidateNotNullOrEmpty]
    public string? ShadowMemory { get; set; }

    /// <summary>The shadow's CPU limit in cores, as for Publish-AppVersion.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [ValidateRange(0.01, 1024)]
    [NumberTransformation]
    public double? ShadowCpus { get; set; }

    /// <summary>The maximum number of nodes to upload the release to in parallel, 1 to 1024. The default is 32.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [ValidateRange(1, 1024)]
    [NumberTransformation]
    public int ThrottleLimit { get; set; } = 32;

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter(ParameterSetName = RehearsalSet)]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override string DetachAdvice => "The nodes remove the rehearsal's shadows. Follow that with Get-AppShadow.";

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        foreach (IGrouping<string, NodeReference> nodes in _rehearsals.GroupBy(asked => asked.Folder, asked => asked.Node))
        {
            IReadOnlyList<ReleaseCheck> checks = Inspect(nodes.Key);
            if (checks.Any(check => check is { Passed: false, Required: true }))
            {
                Report(nodes.Key, checks);
                continue;
            }
            foreach (ReleaseCheck warning in checks.Where(check => !check.Passed))
                WriteWarning(warning.Detail);
            RehearseOn(new NodeSelector(ThrowTerminatingError).Expand([.. nodes]), ReleaseFolder.Load(nodes.Key));
        }
        base.EndProcessing();
    }

    private void RehearseOn(IReadOnlyList<NodeReference> nodes, ReleaseFolder release)
    {
        string name = $"{release.Manifest.Application} {release.Manifest.Version}";
        ShadowRequest options = IShadowParameters.ToRequest(this);
        if (IShadowParameters.Refusal(release, new ShadowPreflight(release.Manifest, options).RehearsalProblems()) is { } refusal)
        {
            // Even -Quiet needs the error: the parameters are at fault, not the release.
            Report(refusal);
            if (Quiet)
                WriteObject(false);
            return;
        }
        if (
            !ShouldProcess(
                string.Join(", ", nodes),
                $"Migrate a copy of the state into a shadow of {name}, check it and remove it"
            )
        )
            return;

        Progress.Begin($"Rehearsing the upgrade to {name}", nodes.Count);
        AppRehearsal[]? results = Evaluate(output =>
            new Rehearsal(release, options, new FleetWork(output, ThrottleLimit, Cancellation) { Consent = Consent.Of(Accept) })
            {
                Checks = output.Gates(Check),
                CheckTimeout = TimeSpan.FromSeconds(CheckTimeoutSec),
            }.RunAsync(nodes)
        );
        if (results is null || Cancellation.IsCancellationRequested)
            return;
        if (Quiet)
        {
            WriteObject(results.All(result => result.Passed));
            return;
        }
        WriteObject(results, enumerateCollection: true);
        foreach (AppRehearsal failed in results.Where(result => !result.Passed))
        {
            string message = $"{failed.Node}: the rehearsal of {name} failed: {failed.Reason}";
            Report(ErrorRecords.Of(new NodeException(NodeErrorKind.RehearsalFailed, failed.Node, message), failed.Node));
        }
    }
}

using System.Management.Automation;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet;
using VersionManager.Fleet.Comparisons;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

public sealed partial class InvokeAppUpgradeCommand : IShadowParameters
{
    private static readonly ComparisonOptions CompareDefaults = new();

    /// <summary>First runs the version as a temporary shadow on the canary nodes, and compares its responses with the active
    /// version's. Differences roll it back before it has had a client. An inconclusive result pauses the rollout.</summary>
    [Parameter]
    public SwitchParameter Compare { get; set; }

    /// <summary>First migrates a copy of the state into a temporary shadow on the canary nodes, and rolls back if that fails.
    /// It works with any protocol. -Compare includes it.</summary>
    [Parameter]
    public SwitchParameter Rehearse { get; set; }

    /// <summary>The requests that -Compare needs, over all nodes. The default of 1,000 finds a fault in 1 % of them.</summary>
    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    [NumberTransformation]
    public int CompareSample { get; set; } = CompareDefaults.MinimumSample;

    /// <summary>The least time to compare for, in seconds. The default is 10.</summary>
    [Parameter]
    [ValidateRange(0d, (double)Week)]
    [NumberTransformation]
    public double CompareSec { get; set; } = CompareDefaults.Seconds;

    /// <summary>How much longer -Compare waits for its sample before the rollout is paused, in seconds. The default is
    /// 300.</summary>
    [Parameter]
    [ValidateRange(0, Week)]
    [NumberTransformation]
    public int CompareTimeoutSec { get; set; } = CompareDefaults.TimeoutSeconds;

    /// <summary>The percentage of the compared requests that may differ. The default is 0.</summary>
    [Parameter]
    [ValidateRange(0d, 100d)]
    [NumberTransformation]
    public double CompareTolerance { get; set; }

    /// <summary>Rules for fields whose differences do not count, as for Compare-AppVersion.</summary>
    [Parameter]
    [ValidateIgnoreRules]
    [TextTransformation]
    public string[]? CompareIgnore { get; set; }

    /// <summary>What the shadow may connect to, as for Publish-AppVersion.</summary>
    [Parameter]
    [ValidateOutbound]
    [ValidateCount(1, OutboundRule.MaximalCount)]
    public string[]? AllowOutbound { get; set; }

    /// <summary>Migrates a shadow with the single strategy and sends it writes, despite -AllowOutbound. Use it only if the shadow
    /// has a database of its own.</summary>
    [Parameter]
    public SwitchParameter AllowWrites { get; set; }

    /// <summary>The shadow's memory limit, as for Publish-AppVersion.</summary>
    [Parameter]
    [MemoryTransformation]
    [ValidateNotNullOrEmpty]
    public string? ShadowMemory { get; set; }

    /// <summary>The shadow's CPU limit in cores, as for Publish-AppVersion.</summary>
    [Parameter]
    [ValidateRange(0.01, 1024)]
    [NumberTransformation]
    public double? ShadowCpus { get; set; }

    private ShadowPlan? ShadowFor(ReleaseManifest release)
    {
        // Ignoring these would roll out without the gate that the operator expects.
        if (!Compare)
            Refuse(
                "-Compare",
                nameof(CompareSample),
                nameof(CompareSec),
                nameof(CompareTimeoutSec),
                nameof(CompareTolerance),
                nameof(CompareIgnore)
            );
        if (!Compare && !Rehearse)
        {
            Refuse("-Compare or -Rehearse", nameof(AllowOutbound), nameof(AllowWrites), nameof(ShadowMemory), nameof(ShadowCpus));
            return null;
        }
        ShadowRequest request = IShadowParameters.ToRequest(this);
        var comparison = new ComparisonOptions(CompareSample, CompareSec, CompareTimeoutSec, CompareTolerance, CompareIgnore);
        return new ShadowPlan(request, Compare ? comparison : null) { IsCluster = release.Clustered };

        void Refuse(string needed, params string[] parameters)
        {
            // -Compare:$false also turns off the deployment file's options for it.
            if (MyInvocation.BoundParameters.Keys.Except(_fromFile).Any(name => name is nameof(Compare) or nameof(Rehearse)))
                parameters = [.. parameters.Except(_fromFile)];
            if (parameters.FirstOrDefault(MyInvocation.BoundParameters.ContainsKey) is { } given)
                throw new NodeException(
                    NodeErrorKind.PreflightFailed,
                    release.Application,
                    $"Nothing was changed: -{given} needs {needed}."
                );
        }
    }
}

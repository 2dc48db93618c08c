using System.Management.Automation;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Cmdlets;

/// <summary>Connects a <see cref="ShadowGroup"/> to a cmdlet's nodes and output.</summary>
internal static class ShadowRun
{
    private static readonly TimeSpan RemovalAfterInterrupt = TimeSpan.FromSeconds(15);

    public static ShadowGroup Group(
        ReleaseFolder release,
        IEnumerable<NodeReference> nodes,
        ShadowRequest options,
        int throttle,
        PipelineOutput output
    )
    {
        if (release.Manifest is { State.Count: > 0, Hooks.Migrate: null })
            output.WriteWarning("The release has no migrate hook, so its shadow starts with empty state, as the upgrade would.");
        return new ShadowGroup(
            new(release.Manifest.Application, release.Manifest.Version),
            release.Manifest.Clustered,
            [.. nodes.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase).Select(Member)],
            options
        )
        {
            Release = release,
            Throttle = throttle,
            Progress = output.Progress,
            Warn = output.WriteWarning,
        };
    }

    /// <summary>The error for a shadow's preflight problems; null if there are none.</summary>
    public static ErrorRecord? Refusal(ReleaseFolder release, IEnumerable<string> problems) =>
        string.Join(' ', problems) is { Length: > 0 } text
            ? ErrorRecords.Of(
                new NodeException(NodeErrorKind.PreflightFailed, release.Manifest.Application, $"Nothing was changed. {text}"),
                release.Path
            )
            : null;

    public static ShadowMember Member(NodeReference node) => new(node.Name, node.ConnectAsync);

    /// <summary>Removes a group's shadows, also after Ctrl-C. If that is cut short, the nodes finish it themselves.</summary>
    public static async Task RemoveAsync(ShadowGroup group, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource();
        using CancellationTokenRegistration interrupted = cancellation.Register(() => late.CancelAfter(RemovalAfterInterrupt));
        await group.RemoveAsync(group.Members, late.Token).ConfigureAwait(false);
    }
}

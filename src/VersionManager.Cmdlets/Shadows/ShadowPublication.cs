using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Cmdlets;

/// <summary>The work of <c>Publish-AppVersion -Shadow</c>.</summary>
internal sealed class ShadowPublication(ShadowRequest options, int throttle, PipelineOutput output)
{
    public async Task RunAsync(ReleaseFolder release, IEnumerable<NodeReference> nodes, CancellationToken cancellation)
    {
        ShadowGroup group = ShadowRun.Group(release, nodes, options, throttle, output);
        await using (group.ConfigureAwait(false))
        {
            await group.PrepareAsync(cancellation).ConfigureAwait(false);
            // A shadow that failed by itself stays, for its log.
            await group
                .RemoveAsync(
                    group.Members.Where(member => member is { IsReady: false, Info: not { Failure: not null } }),
                    cancellation
                )
                .ConfigureAwait(false);
        }
        KnownFleet.Learn(release.Manifest.Application, release.Manifest.Version);
        foreach (ShadowMember member in group.Members)
        {
            output.Done(member.Name);
            if (member is { Failure: null, Sent: { } sent, Info: ShadowInfo shadow })
                output.Write(sent with { Shadow = new AppShadow(member.Name, shadow) });
            else
                output.WriteError(member.Failure!, member.Name);
        }
    }
}

using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Shadows;

/// <summary>The work of <c>Publish-AppVersion -Shadow</c>.</summary>
internal sealed class ShadowPublication(ShadowRequest options, FleetWork work)
{
    public async Task RunAsync(ReleaseFolder release, IEnumerable<NodeReference> nodes)
    {
        ShadowGroup group = ShadowGroup.Of(release, nodes, options, work);
        await using (group.ConfigureAwait(false))
        {
            await group.PrepareAsync(work.Cancellation).ConfigureAwait(false);
            // A shadow that failed by itself stays, for its log.
            await group
                .RemoveAsync(
                    group.Members.Where(member => member is { IsReady: false, Info: not { Failure: not null } }),
                    work.Cancellation
                )
                .ConfigureAwait(false);
        }
        KnownFleet.Learn(release.Manifest.Application, release.Manifest.Version);
        foreach (ShadowMember member in group.Members)
        {
            work.Output.Done(member.Name);
            if (member is { Failure: null, Sent: { } sent, Info: ShadowInfo shadow })
                work.Output.Write(sent with { Shadow = new AppShadow(member.Name, shadow) });
            else
                work.Fail(member.Failure!, member.Name);
        }
    }
}

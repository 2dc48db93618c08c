using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Refuses a further version of a cluster while one of its members is a service of a host.</summary>
internal delegate Task RequireNoHostMember(ReleaseManifest release, CancellationToken cancellation);

/// <summary>Step 2: the other files are fetched from the nodes that have the release, one node after the other until all files
/// are here; then the release is verified.</summary>
internal sealed class SyncStep(
    ReleaseStore store,
    ReleaseAdmission admission,
    ReleaseSync sync,
    SourceRotation rotation,
    SyncNotice notice,
    PortRegistry ports,
    VersionTable versions,
    SpreadCheck spread,
    FirewallCheck firewall,
    RequireNoHostMember requireNoHostMember
)
{
    public async Task<string?> RunAsync(UpgradeContext context, CancellationToken cancellation)
    {
        if (context.Plan is { } plan)
        {
            await rotation.RunAsync(
                context.Key,
                context.Sources,
                async (source, token) =>
                {
                    context.Source = source.ToString();
                    if (!plan.Source.Equals(source))
                        plan = await sync.TurnAsync(plan, source, context.Terms, token);
                    await sync.FetchAsync(plan, context.Terms, token);
                    return true;
                },
                cancellation
            );
            context.Plan = null;
            // The nodes that were asked can name this node as a source from now on.
            notice.Tell(context.Key, context.Sources.Answering);
        }
        Release release = context.Release ??= store.Require(context.Key);
        admission.Check(release);
        spread.Require(release);
        VersionView view = versions.View;
        if (
            !view.StateOf(context.Key).ShallRun
            && !view.IsDefault(context.Key)
            && view.Wanted(context.Key.Application) is not null
        )
            await requireNoHostMember(release.Manifest, cancellation);
        // Ports that step 6 would refuse are refused before anything is started.
        ports.CheckFree(context.Key.Application, [.. release.Manifest.Ports.Select(ManagedPort.Parse)]);
        // The gateway could open such a port, but the kernel would send its clients to the other application.
        if (!release.HasServed && release.Manifest.Gateway is { } gateway)
            ports.CheckOwners(context.Key.Application, gateway.Ports.Select(ManagedPort.Parse));
        await firewall.RequireAsync(context, release, cancellation);
        return string.Create(CultureInfo.InvariantCulture, $"{release.Manifest.Files.Count} files verified");
    }
}

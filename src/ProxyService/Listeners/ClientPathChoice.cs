using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Sockets;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Chooses whether the host accepts a new guest's clients, or forwards them. With a socket of the host, a guest can
/// reach the host's loopback, so the first is only for servers that ran there.</summary>
internal sealed class ClientPathChoice(AcceptSupport support, IImportedServers imports, ToolRunner tools)
{
    /// <summary>Whether this kernel can give the host's connections to guests now.</summary>
    public bool IsSupported => support.Obstacle is null;

    /// <summary>Whether the host will accept the clients of a service that is to be imported.</summary>
    public bool HostAccepts(HostPlan import) => IsSupported && ImportedServer.Of(import) is not null;

    /// <summary>Whether it can accept those of a release, whatever the firewall. A server that was imported with
    /// the host's listeners keeps them on any kernel, because forwarding would pass its addresses and the input rules.</summary>
    public bool HostCanAccept(ReleaseManifest release, Isolation isolation) =>
        (IsSupported || !WasForwarded(release))
        && isolation == Isolation.Namespace
        && release is { Strategy: ReleaseStrategy.Cutover, Gateway: null }
        && imports.ServerOf(release.Application) is not null;

    /// <exception cref="ToolException">nft failed.</exception>
    /// <exception cref="RefusalException">The host must accept the clients, and no agent could start for that.</exception>
    public async Task<bool> HostAcceptsAsync(ReleaseManifest release, Isolation isolation, CancellationToken cancellation)
    {
        if (!HostCanAccept(release, isolation))
            return false;
        if (!support.HasFilter)
            throw new RefusalException(ProblemCode.GuestFailed, support.DescribeFor(release.Application)!);
        return !WasForwarded(release)
            || !FindForwardRules(release, await OtherFirewalls.ReadAsync(tools, hasIp6: false, cancellation)).Any();
    }

    /// <summary>The forward rules that an operator has added for a server that was imported with forwarded clients. They would
    /// stop applying, so they keep it on that path.</summary>
    public IEnumerable<string> FindForwardRules(ReleaseManifest release, OtherFirewalls firewalls) =>
        WasForwarded(release) ? release.Ports.SelectMany(port => firewalls.Of(ManagedPort.Parse(port)).ForwardOnly) : [];

    private bool WasForwarded(ReleaseManifest release) => imports.ServerOf(release.Application) is { Listeners: null };
}

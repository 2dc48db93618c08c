using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Chooses whether the host accepts a new guest's clients, or forwards them. With a socket of the host, a guest can
/// reach the host's loopback, so the first is only for servers that ran there.</summary>
internal sealed class ClientPathChoice(bool isSupported, IImportedServers imports, ToolRunner tools)
{
    /// <summary>Whether this kernel can give the host's connections to guests.</summary>
    public bool IsSupported => isSupported;

    /// <summary>Whether the host will accept the clients of a service that is to be imported.</summary>
    public bool HostAccepts(HostPlan import) => isSupported && ImportedServer.Of(import) is not null;

    /// <summary>Whether it can accept those of a release, whatever the firewall.</summary>
    public bool HostCanAccept(ReleaseManifest release, Isolation isolation) =>
        isSupported
        && isolation == Isolation.Namespace
        && release is { Strategy: ReleaseStrategy.Cutover, Gateway: null }
        && imports.ServerOf(release.Application) is not null;

    /// <exception cref="ToolException">nft failed.</exception>
    public async Task<bool> HostAcceptsAsync(ReleaseManifest release, Isolation isolation, CancellationToken cancellation) =>
        HostCanAccept(release, isolation)
        && (
            !WasForwarded(release)
            || !FindForwardRules(release, await OtherFirewalls.ReadAsync(tools, hasIp6: false, cancellation)).Any()
        );

    /// <summary>The forward rules that an operator has added for a server that was imported with forwarded clients. They would
    /// stop applying, so they keep it on that path.</summary>
    public IEnumerable<string> FindForwardRules(ReleaseManifest release, OtherFirewalls firewalls) =>
        WasForwarded(release) ? release.Ports.SelectMany(port => firewalls.Of(ManagedPort.Parse(port)).ForwardOnly) : [];

    private bool WasForwarded(ReleaseManifest release) => imports.ServerOf(release.Application) is { Listeners: null };
}

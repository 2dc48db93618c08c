using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Reporting;

/// <summary>Adds the gateways' divergences.</summary>
internal sealed class VersionDivergences(IGateways gateways, ReleaseStore store, TimeProvider clock)
{
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The versions, each with the number of its divergences; null where the application has no gateway that
    /// answers.</summary>
    public async Task<IReadOnlyList<AppVersionInfo>> AddAsync(
        IReadOnlyList<AppVersionInfo> versions,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<string, DivergenceList?>(StringComparer.Ordinal);
        foreach (string application in versions.Select(version => version.Application).Distinct(StringComparer.Ordinal))
            found[application] = await AskAsync(application, cancellation);
        HashSet<(string, Version)> behind = [];
        foreach (string application in versions.Where(FansOut).Select(version => version.Application).Distinct())
        {
            if (found[application] is not null)
                behind.UnionWith(
                    from version in await BehindAsync(application, cancellation) ?? []
                    select (application, version)
                );
        }
        return
        [
            .. versions.Select(version =>
                found[version.Application] is not { } list
                    ? version
                    : version with
                    {
                        HasMissedWrites = behind.Contains((version.Application, version.Version)),
                        Divergences = list.Items.Count(divergence =>
                            divergence.Versions.Any(write => write.Version == version.Version)
                        ),
                    }
            ),
        ];
    }

    private bool FansOut(AppVersionInfo version) =>
        version.IsDefault && store.Find(new(version.Application, version.Version))?.Manifest.FansOut() == true;

    private Task<Version[]?> BehindAsync(string application, CancellationToken cancellation) =>
        Deadline.TryGetAsync<Version[]>(
            async token => [.. await gateways.BehindAsync(application, token)],
            GatewayTimeout,
            clock,
            cancellation
        );

    private Task<DivergenceList?> AskAsync(string application, CancellationToken cancellation) =>
        Deadline.TryGetAsync(token => gateways.DivergencesAsync(application, token), GatewayTimeout, clock, cancellation);
}

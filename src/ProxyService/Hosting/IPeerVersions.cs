using VersionManager.Contracts;

namespace VersionManager.ProxyService.Hosting;

/// <summary>Knows what the other nodes run.</summary>
internal interface IPeerVersions
{
    /// <summary>The addresses of the nodes that take an older version's flows from here, and do not run the newer one
    /// yet.</summary>
    Task<IReadOnlyList<string>> WithoutAsync(ReleaseKey key, Version older);
}

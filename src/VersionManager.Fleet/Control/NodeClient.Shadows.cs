using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The shadows of all applications.</summary>
    public Task<IReadOnlyList<ShadowInfo>> GetShadowsAsync(CancellationToken cancellation) =>
        GetAsync("/v1/shadows", ContractsJson.Default.IReadOnlyListShadowInfo, cancellation);

    /// <summary>An application's shadow; null if it has none.</summary>
    public async Task<ShadowInfo?> FindShadowAsync(string application, CancellationToken cancellation) =>
        (await GetShadowsAsync(cancellation).ConfigureAwait(false)).FirstOrDefault(shadow => shadow.Application == application);

    /// <summary>Renews a shadow's lease.</summary>
    public Task RenewShadowAsync(string application, ShadowLease lease, CancellationToken cancellation) =>
        PutAsync($"/v1/shadows/{Escape(application)}/lease", lease, cancellation);

    /// <summary>Begins to remove a shadow, if it is still there. With <paramref name="force"/>, a failing cleanup is given
    /// up.</summary>
    public async Task RemoveShadowAsync(string application, string id, bool force, CancellationToken cancellation)
    {
        try
        {
            string query = Query(("id", id), ("force", force ? "true" : null));
            await DeleteAsync($"/v1/shadows/{Escape(application)}{query}", cancellation).ConfigureAwait(false);
        }
        catch (ProblemException error) when (error.Code == ProblemCode.ShadowNotFound)
        {
            // It is gone already.
        }
    }
}

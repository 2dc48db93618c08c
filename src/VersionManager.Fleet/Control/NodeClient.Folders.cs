using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The state folders and grants of all applications.</summary>
    public Task<IReadOnlyList<FolderInfo>> GetFoldersAsync(CancellationToken cancellation) => GetFoldersAsync(null, cancellation);

    /// <summary>Those of one application. Older daemons return all.</summary>
    public async Task<IReadOnlyList<FolderInfo>> GetFoldersAsync(string? application, CancellationToken cancellation)
    {
        await RequireFoldersAsync(cancellation).ConfigureAwait(false);
        return await GetAsync(
                "/v1/folders" + Query(("application", application)),
                ContractsJson.Default.IReadOnlyListFolderInfo,
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>Grants a host path to an application.</summary>
    public async Task GrantFolderAsync(string application, FolderGrant grant, CancellationToken cancellation)
    {
        await RequireFoldersAsync(cancellation).ConfigureAwait(false);
        await PostAsync($"/v1/folders/{Escape(application)}", grant, cancellation).ConfigureAwait(false);
    }

    /// <summary>Withdraws the grant of a host path.</summary>
    public async Task RevokeFolderAsync(string application, FolderGrant grant, CancellationToken cancellation)
    {
        await RequireFoldersAsync(cancellation).ConfigureAwait(false);
        await PostAsync($"/v1/folders/{Escape(application)}/revoke", grant, cancellation).ConfigureAwait(false);
    }

    private Task RequireFoldersAsync(CancellationToken cancellation) =>
        RequireAsync(Capability.HostFolders, "host folders", cancellation);
}

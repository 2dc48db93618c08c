using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The state folders and grants of all applications.</summary>
    public Task<IReadOnlyList<FolderInfo>> GetFoldersAsync(CancellationToken cancellation) => GetFoldersAsync(null, cancellation);

    /// <summary>Those of one application.</summary>
    public Task<IReadOnlyList<FolderInfo>> GetFoldersAsync(string? application, CancellationToken cancellation) =>
        GetAsync(
            "/v1/folders" + Query(("application", application)),
            ContractsJson.Default.IReadOnlyListFolderInfo,
            cancellation
        );

    /// <summary>Grants a host path to an application.</summary>
    public Task GrantFolderAsync(string application, FolderGrant grant, CancellationToken cancellation) =>
        PostAsync($"/v1/folders/{Escape(application)}", grant, cancellation);

    /// <summary>Withdraws the grant of a host path.</summary>
    public Task RevokeFolderAsync(string application, FolderGrant grant, CancellationToken cancellation) =>
        PostAsync($"/v1/folders/{Escape(application)}/revoke", grant, cancellation);
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    // The node hashes the files that it has when an upload begins, and all files when it ends.
    private static readonly TimeSpan VerificationTime = TimeSpan.FromMinutes(5);

    /// <summary>Begins an upload; returns the files that the node needs.</summary>
    public Task<ReleaseUpload> BeginReleaseAsync(byte[] manifest, byte[]? signature, CancellationToken cancellation)
    {
        ByteArrayContent content = Json(manifest);
        if (signature is not null)
            content.Headers.Add(ReleaseSignature.Header, Convert.ToBase64String(signature));
        return ReadAsync(
            SendAsync(HttpMethod.Post, "/v1/releases", content, VerificationTime, cancellation),
            ContractsJson.Default.ReleaseUpload
        );
    }

    /// <summary>Sends missing files.</summary>
    /// <param name="application">The application.</param>
    /// <param name="version">The version.</param>
    /// <param name="files">Of each file the 32 bytes of its SHA-256, then its content. The length must be known.</param>
    /// <param name="cancellation">Cancels; the node keeps the files that have arrived whole.</param>
    public Task UploadFilesAsync(string application, Version version, HttpContent files, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, $"/v1/releases/{Version(application, version)}/files", files, UploadTime(files), cancellation);

    /// <summary>Ends an upload; the node verifies the files and, if told to, starts the upgrade to the version.</summary>
    public Task CommitReleaseAsync(
        string application,
        Version version,
        CommitReleaseRequest request,
        CancellationToken cancellation
    ) => PostAsync($"/v1/releases/{Version(application, version)}/commit", request, cancellation, VerificationTime);

    /// <summary>The versions that the node has, had or is upgrading to.</summary>
    public Task<IReadOnlyList<AppVersionInfo>> GetVersionsAsync(CancellationToken cancellation) =>
        GetAsync("/v1/versions", ContractsJson.Default.IReadOnlyListAppVersionInfo, cancellation);

    /// <summary>A version; null if the node does not know it.</summary>
    public async Task<AppVersionInfo?> FindVersionAsync(string application, Version version, CancellationToken cancellation) =>
        (await GetVersionsAsync(cancellation).ConfigureAwait(false)).FirstOrDefault(known =>
            known.Application == application && known.Version == version
        );

    /// <summary>Stops a version. It answers at once; the version's state shows when the stop is over.</summary>
    public Task StopVersionAsync(
        string application,
        Version version,
        StopVersionRequest request,
        CancellationToken cancellation
    ) => PostAsync($"/v1/versions/{Version(application, version)}/stop", request, cancellation);

    /// <summary>Deletes the release and the log of a stopped version.</summary>
    public Task PruneVersionAsync(string application, Version version, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, $"/v1/versions/{Version(application, version)}/prune", null, VerificationTime, cancellation);

    /// <summary>Resets the client connections of a version that is not the default.</summary>
    public Task DisconnectClientsAsync(string application, Version version, CancellationToken cancellation) =>
        DeleteAsync($"/v1/versions/{Version(application, version)}/clients", cancellation);

    /// <summary>The <c>release.json</c> of a release on the node.</summary>
    public Task<byte[]> GetManifestAsync(string application, Version version, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Get, $"/v1/releases/{Version(application, version)}", null, TimeSpan.Zero, cancellation);

    /// <summary>Rolls back from a version to an older one.</summary>
    public Task<RollBackResult> RollBackAsync(string application, RollBackRequest request, CancellationToken cancellation) =>
        ReadAsync(
            PostAsync($"/v1/versions/{Escape(application)}/rollback", request, cancellation),
            ContractsJson.Default.RollBackResult
        );

    /// <summary>The usage of versions of one application, or of all.</summary>
    public Task<IReadOnlyList<AppUsageInfo>> GetUsageAsync(string? application, CancellationToken cancellation) =>
        GetAsync(
            "/v1/usage" + Query(("application", application)),
            ContractsJson.Default.IReadOnlyListAppUsageInfo,
            cancellation
        );

    // 100 KB a second is slower than any link to a fleet.
    private static TimeSpan UploadTime(HttpContent content) =>
        TimeSpan.FromSeconds(content.Headers.ContentLength!.Value / 100_000d);
}

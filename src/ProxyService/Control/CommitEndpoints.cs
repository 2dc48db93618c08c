using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Shadows;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Control;

/// <summary>Commits an uploaded release: publishes the version, or starts a shadow of it.</summary>
internal sealed class CommitEndpoints(
    ReleaseStore store,
    ReleaseUploads uploads,
    TombstoneAdmission tombstones,
    VersionTable versions,
    UpgradeRunner upgrades,
    ShadowTable shadows,
    ShadowRunner shadowRunner
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes) =>
        // Publishes the upload and lifts a withdrawal on every node, or only starts a `shadow`. Safe to repeat.
        routes.MapPost("/v1/releases/{application}/{version}/commit", CommitAsync);

    private async Task CommitAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        CommitReleaseRequest request = await Requests.ReadAsync(http, Json.CommitReleaseRequest);
        if (request.Shadow is { } shadow)
        {
            if (request.Start)
                throw Requests.Invalid("'start' and 'shadow' exclude each other.");
            await CommitShadowAsync(key, shadow);
            http.Response.StatusCode = StatusCodes.Status202Accepted;
            return;
        }
        await tombstones.AdmitAsync(key, request, http.RequestAborted);
        shadowRunner.KeepRelease(key);
        await uploads.CommitAsync(key, http.RequestAborted);
        versions.SetPublished(key, request.Signature);
        if (request.Start)
            StartUnlessRunning(key);
        http.Response.StatusCode = request.Start ? StatusCodes.Status202Accepted : StatusCodes.Status204NoContent;
    }

    /// <summary>Commits an upload for a shadow. The version is not published, so a withdrawal stays in force.</summary>
    private async Task CommitShadowAsync(ReleaseKey key, ShadowRequest request)
    {
        bool isNew = store.Find(key) is null,
            ownsRelease = isNew || shadows.Find(key) is { OwnsRelease: true };
        // Not cancelled with the request, because a release that is committed without its shadow would stay.
        Release? release = null;
        try
        {
            shadowRunner.RequireReplaceable(key, request);
            release = await uploads.CommitAsync(key, CancellationToken.None);
            await shadowRunner.StartAsync(release.Manifest, request, ownsRelease, CancellationToken.None);
        }
        catch (RefusalException) when (isNew)
        {
            if (release is not null)
                store.Remove(key);
            throw;
        }
    }

    private void StartUnlessRunning(ReleaseKey key)
    {
        try
        {
            upgrades.Request(key, source: null, isolation: null);
        }
        catch (RefusalException e) when (e.Code is ProblemCode.VersionAlreadyRunning or ProblemCode.UpgradeInProgress)
        {
            // Publishing the same release again is no error: the version runs already or is upgrading.
        }
    }
}

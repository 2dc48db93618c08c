using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Shadows;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/shadows</c>, and the commit that starts a shadow.</summary>
internal sealed class ShadowEndpoints(ShadowTable table, ShadowRunner runner, ReleaseUploads uploads, ReleaseStore store)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(
            "/v1/shadows",
            http =>
                Answers.WriteAsync(
                    http,
                    [.. table.All.Select(shadow => shadow.Info)],
                    ContractsJson.Default.IReadOnlyListShadowInfo
                )
        );
        routes.MapPut("/v1/shadows/{application}/lease", RenewAsync);
        routes.MapDelete("/v1/shadows/{application}", RemoveAsync);
    }

    /// <summary>Commits an upload for a shadow. The version is not published, so a withdrawal stays in force.</summary>
    public async Task CommitAsync(ReleaseKey key, ShadowRequest request)
    {
        bool isNew = store.Find(key) is null,
            ownsRelease = isNew || table.Find(key) is { OwnsRelease: true };
        // Not cancelled with the request, because a release that is committed without its shadow would stay.
        Release? release = null;
        try
        {
            runner.RequireReplaceable(key, request);
            release = await uploads.CommitAsync(key, CancellationToken.None);
            await runner.StartAsync(release.Manifest, request, ownsRelease, CancellationToken.None);
        }
        catch (RefusalException) when (isNew)
        {
            if (release is not null)
                store.Remove(key);
            throw;
        }
    }

    /// <summary>Notes an ordinary commit of a version.</summary>
    public void KeepRelease(ReleaseKey key) => runner.KeepRelease(key);

    /// <summary>The guest that requests about a version mean: its shadow, if it has one.</summary>
    public ReleaseKey GuestOf(ReleaseKey key) => table.Find(key)?.Guest ?? key;

    private async Task RenewAsync(HttpContext http)
    {
        runner.Renew(Requests.Application(http), await Requests.ReadAsync(http, ContractsJson.Default.ShadowLease));
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task RemoveAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        if (table.Find(application) is not { } shadow || (Requests.Query(http, "id") ?? shadow.Info.Id) != shadow.Info.Id)
            throw new RefusalException(
                ProblemCode.ShadowNotFound,
                $"'{application}' has no such shadow on this node.",
                "Get-AppShadow lists them."
            );
        runner.Remove(shadow, force: Requests.Query(http, "force") == "true");
        http.Response.StatusCode = StatusCodes.Status202Accepted;
        return Task.CompletedTask;
    }
}

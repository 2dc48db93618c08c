using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/releases</c>: publishing a release to this node.</summary>
internal static class ReleaseEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ControlContext context)
    {
        routes.MapPost(
            "/v1/releases",
            async http =>
            {
                byte[] manifest = await Requests.ReadBytesAsync(http, ReleaseManifestReader.MaximalLength);
                ReleaseUpload upload = await context.Uploads.BeginAsync(
                    new SignedManifest(manifest, Signature(http)),
                    http.RequestAborted
                );
                await Answers.WriteAsync(http, upload, ContractsJson.Default.ReleaseUpload);
            }
        );
        routes.MapGet(
            "/v1/releases/{application}/{version}",
            async http =>
            {
                Release release = context.Releases.Require(Requests.Key(http));
                // The publisher's own bytes, which the signature covers.
                byte[] manifest = await File.ReadAllBytesAsync(release.ManifestPath, http.RequestAborted);
                await Answers.WriteBytesAsync(http, manifest, "application/json", StatusCodes.Status200OK);
            }
        );
        routes.MapPost(
            "/v1/releases/{application}/{version}/files",
            http => ReceiveAsync(http, key => context.Uploads.ReceiveAsync(key, http.Request.Body, http.RequestAborted))
        );
        routes.MapPut(
            "/v1/releases/{application}/{version}/files/{sha256}",
            http =>
                ReceiveAsync(
                    http,
                    key => context.Uploads.ReceiveFileAsync(key, Digest(http), http.Request.Body, http.RequestAborted)
                )
        );
        routes.MapPost(
            "/v1/releases/{application}/{version}/commit",
            async http =>
            {
                ReleaseKey key = Requests.Key(http);
                CommitReleaseRequest request = await Requests.ReadAsync(http, ContractsJson.Default.CommitReleaseRequest);
                if (request.Shadow is { } shadow)
                {
                    if (request.Start)
                        throw Requests.Invalid("'start' and 'shadow' exclude each other.");
                    await context.Shadows.CommitAsync(key, shadow);
                    http.Response.StatusCode = StatusCodes.Status202Accepted;
                    return;
                }
                await context.Tombstones.AdmitAsync(key, request, http.RequestAborted);
                context.Shadows.KeepRelease(key);
                await context.Uploads.CommitAsync(key, http.RequestAborted);
                context.VersionTable.SetPublished(key, request.Signature);
                if (request.Start)
                    StartUnlessRunning(context, key);
                http.Response.StatusCode = request.Start ? StatusCodes.Status202Accepted : StatusCodes.Status204NoContent;
            }
        );
    }

    private static async Task ReceiveAsync(HttpContext http, Func<ReleaseKey, Task> receive)
    {
        // No limit here: of each file, the length in the manifest is read.
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = null;
        ReleaseKey key = Requests.Key(http);
        try
        {
            await receive(key);
        }
        catch (RefusalException)
        {
            // An HTTP/1.1 client reads the answer only after it has sent everything, and sshd ends the whole connection
            // of a client that sends to a closed channel.
            await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
            throw;
        }
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static string Digest(HttpContext http)
    {
        string sha256 = (string)http.Request.RouteValues["sha256"]!;
        return ReleaseRules.Sha256(sha256) is { } fault ? throw Requests.Invalid("sha256: " + fault) : sha256;
    }

    private static byte[]? Signature(HttpContext http)
    {
        if (!http.Request.Headers.TryGetValue(ReleaseSignature.Header, out StringValues values))
            return null;
        byte[] signature = new byte[ReleaseSignature.MaximalLength];
        return Convert.TryFromBase64String(values.ToString(), signature, out int length)
            ? signature[..length]
            : throw Requests.Invalid(
                $"The header {ReleaseSignature.Header} is not {ReleaseSignature.FileName} in base64, of at most {ReleaseSignature.MaximalLength} bytes."
            );
    }

    private static void StartUnlessRunning(ControlContext context, ReleaseKey key)
    {
        try
        {
            context.UpgradeRunner.Request(key, source: null, isolation: null);
        }
        catch (RefusalException e) when (e.Code is ProblemCode.VersionAlreadyRunning or ProblemCode.UpgradeInProgress)
        {
            // Publishing the same release again is no error: the version runs already or is upgrading.
        }
    }
}

using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/releases</c>: uploading a release to this node.</summary>
internal sealed class ReleaseEndpoints(ReleaseStore store, ReleaseUploads uploads) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Starts or resumes an upload, and lists the missing files. The body is `release.json`. The header `VM-Signature` has
        // `release.json.sig` (up to 16 KiB) in base64.
        routes.MapPost("/v1/releases", Ok(Json.ReleaseUpload, BeginAsync));
        // Returns `release.json` exactly as it was published.
        routes.MapGet("/v1/releases/{application}/{version}", ReadManifestAsync);
        // Uploads missing files, each as the 32 bytes of its SHA-256 followed by its content.
        routes.MapPost("/v1/releases/{application}/{version}/files", NoContent(ReceiveFilesAsync));
        // Uploads one missing file as the body.
        routes.MapPut("/v1/releases/{application}/{version}/files/{sha256}", NoContent(ReceiveFileAsync));
    }

    private async Task<ReleaseUpload> BeginAsync(HttpContext http)
    {
        byte[] manifest = await Requests.ReadBytesAsync(http, ReleaseManifestReader.MaximalLength);
        return await uploads.BeginAsync(new SignedManifest(manifest, Signature(http)), http.RequestAborted);
    }

    private async Task ReadManifestAsync(HttpContext http)
    {
        // The publisher's own bytes, which the signature covers.
        byte[] manifest = await File.ReadAllBytesAsync(store.Require(Requests.Key(http)).ManifestPath, http.RequestAborted);
        await Answers.WriteBytesAsync(http, manifest, "application/json");
    }

    private Task ReceiveFilesAsync(HttpContext http) =>
        ReceiveAsync(http, key => uploads.ReceiveAsync(key, http.Request.Body, http.RequestAborted));

    private Task ReceiveFileAsync(HttpContext http) =>
        ReceiveAsync(http, key => uploads.ReceiveFileAsync(key, Digest(http), http.Request.Body, http.RequestAborted));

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
}

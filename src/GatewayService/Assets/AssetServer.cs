using System.Net;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Assets;

/// <summary>Serves the static files that a request's own version lacks, from other versions (docs/reference/assets.md).</summary>
internal sealed class AssetServer(string dataFolder, UpstreamClient upstream)
{
    // Not VM-Version, which marks the responses that a shadow must match.
    private const string VersionHeader = "VM-Asset-Version";

    private readonly string _root = AssetNames.FolderOf(dataFolder);

    /// <returns>False if the request is for the application.</returns>
    public ValueTask<bool> TryServeAsync(HttpContext context, Route route) =>
        context.Request is { Method: "GET" or "HEAD", Path.Value: { } path } && AssetNames.IsStaticFile(path)
            ? TryServeAsync(context, route, path)
            : new(false);

    private async ValueTask<bool> TryServeAsync(HttpContext context, Route route, string path)
    {
        string own = Path.Combine(_root, route.Name);
        if (!Directory.Exists(own))
            return false;
        string name = AssetNames.FileOf(path);
        if (File.Exists(Path.Combine(own, name)) || OpenNewest(name) is not var (version, file))
            return false;
        context.Response.RegisterForDispose(file);

        // One version may generate or protect a file such as config.js, which another has on disk.
        if (!AssetNames.IsHashedFile(path) && !await IsMissingAsync(context, route))
            return false;

        // Only the application knows whether the name changes with the content.
        context.Response.Headers.CacheControl = "no-cache";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        foreach (string[] header in ReadHeaders(own).Select(line => line.Split(':', 2)))
            context.Response.Headers[header[0]] = header[1];
        context.Response.Headers[VersionHeader] = $"{version}";
        await TypedResults.Stream(file, AssetNames.MediaTypeOf(path), enableRangeProcessing: true).ExecuteAsync(context);
        return true;
    }

    // The request's own version decides, as it would if it had the file.
    private static string[] ReadHeaders(string folder)
    {
        string file = Path.Combine(folder, AssetNames.HeadersFile);
        try
        {
            return File.Exists(file) ? File.ReadAllLines(file) : [];
        }
        catch (IOException)
        {
            // The daemon has just pruned that version.
            return [];
        }
    }

    private async Task<bool> IsMissingAsync(HttpContext context, Route route)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Head,
            RequestCopy.Address(route.Prefix, RequestCopy.TargetOf(context))
        )
        {
            Version = route.UsesHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
        };
        RequestCopy.CopyHeaders(context.Request, request, content: null)?.Dispose();
        try
        {
            using HttpResponseMessage response = await upstream.Invoker.SendAsync(request, context.RequestAborted);

            // Single-page applications answer unknown paths with their page.
            return response
                is { StatusCode: HttpStatusCode.NotFound or HttpStatusCode.NotImplemented }
                    or { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: "text/html" };
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private (Version, FileStream)? OpenNewest(string name)
    {
        try
        {
            Version? newest = Directory
                .GetDirectories(_root)
                .Where(folder => File.Exists(Path.Combine(folder, name)))
                .Max(folder => Version.TryParse(Path.GetFileName(folder), out Version? version) ? version : null);
            return newest is null ? null : (newest, File.OpenRead(Path.Combine(_root, $"{newest}", name)));
        }
        catch (IOException)
        {
            // The daemon has just pruned that version.
            return null;
        }
    }
}

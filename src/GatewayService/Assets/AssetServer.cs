using System.Diagnostics.CodeAnalysis;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Assets;

/// <summary>Serves the static files that a request's own version lacks, from other versions (docs/reference/assets.md).</summary>
/// <remarks>It decides by the files and not by a 404, because many applications answer unknown paths with a page.</remarks>
internal sealed class AssetServer(string dataFolder)
{
    // Not VM-Version, which marks the responses that a shadow must match.
    private const string VersionHeader = "VM-Asset-Version";

    private readonly string _root = AssetNames.FolderOf(dataFolder);

    /// <summary>Starts the response, unless the request is for the application.</summary>
    public bool TryServe(HttpContext context, RouteSnapshot routes, [NotNullWhen(true)] out Task? response)
    {
        response = null;
        HttpRequest request = context.Request;
        if (
            request.Method is not ("GET" or "HEAD")
            || request.Path.Value is not { } path
            || AssetNames.MediaTypeOf(path) is not { } type
        )
            return false;
        string own = Path.Combine(_root, routes.ReadOrder[0].Name);
        if (!Directory.Exists(own))
            return false;
        string name = AssetNames.FileOf(path);
        if (File.Exists(Path.Combine(own, name)) || OpenNewest(name) is not var (version, file))
            return false;

        // Only the application knows whether the name changes with the content.
        context.Response.Headers.CacheControl = "no-cache";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers[VersionHeader] = $"{version}";
        response = TypedResults.Stream(file, type, enableRangeProcessing: true).ExecuteAsync(context);
        return true;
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

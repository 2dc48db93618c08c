using System.Security.Cryptography;
using System.Text;

namespace VersionManager.Contracts.Releases;

/// <summary>Which files can be assets, and where a daemon puts them for its gateway.</summary>
public static class AssetNames
{
    /// <summary>The file in a version's folder that has the release's asset headers, as lines of <c>Name:value</c>.</summary>
    public const string HeadersFile = "headers";

    /// <summary>The media type of a static file; null for any other. A public folder may also have source code and
    /// configuration, so only known types are served.</summary>
    public static string? MediaTypeOf(ReadOnlySpan<char> path) =>
        Path.GetExtension(path) switch
        {
            ".js" or ".mjs" => "text/javascript",
            ".css" => "text/css",
            ".wasm" => "application/wasm",
            ".svg" => "image/svg+xml",
            ".png" => "image/png",
            ".jpg" or ".jpeg" => "image/jpeg",
            ".gif" => "image/gif",
            ".webp" => "image/webp",
            ".avif" => "image/avif",
            ".ico" => "image/x-icon",
            ".woff" => "font/woff",
            ".woff2" => "font/woff2",
            ".ttf" => "font/ttf",
            ".otf" => "font/otf",
            ".mp3" => "audio/mpeg",
            ".mp4" => "video/mp4",
            ".webm" => "video/webm",
            ".webmanifest" => "application/manifest+json",
            _ => null,
        };

    /// <summary>Whether <see cref="MediaTypeOf"/> knows the file.</summary>
    public static bool IsStaticFile(ReadOnlySpan<char> path) => MediaTypeOf(path) is not null;

    /// <summary>Whether a static file's name may have a hash, as main.3f2a9c.js has and site.css has not.</summary>
    public static bool IsHashedFile(ReadOnlySpan<char> name)
    {
        if (!IsStaticFile(name))
            return false;
        ReadOnlySpan<char> stem = Path.GetFileNameWithoutExtension(name);
        return stem.ContainsAnyInRange('0', '9')
            || stem.ContainsAnyInRange('A', 'Z')
            || (stem.IndexOfAny('.', '-') is >= 0 and int separator && stem.Length - separator > 8);
    }

    /// <summary>The folder beside a gateway's data folder that has a folder of assets for each version.</summary>
    public static string FolderOf(string gatewayFolder) => Path.TrimEndingDirectorySeparator(gatewayFolder) + ".assets";

    /// <summary>The file in a version's folder for a decoded URL path. No text of a request reaches the file system.</summary>
    public static string FileOf(string urlPath) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(urlPath)));
}

using System.Formats.Tar;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Releases;

/// <summary>Finds a release's assets by URL: in its tree, or for an absolute folder in its root archive.</summary>
/// <remarks>It follows links only among the release's own files. Its methods throw <see cref="IOException"/> for a file that
/// cannot be read or parsed.</remarks>
/// <param name="manifest">The release.</param>
/// <param name="tree">The folder with its files.</param>
public sealed class AssetSource(ReleaseManifest manifest, string tree) : IDisposable
{
    private const string AspNetManifest = ".staticwebassets.endpoints.json";

    private readonly TreeIndex _index = new(manifest);
    private FileStream? _archive;

    private Dictionary<string, TarEntry> RootFiles => field ??= ReadRoot();

    /// <summary>The file for each URL path below a prefix.</summary>
    public Dictionary<string, string> Find(string prefix, string folder)
    {
        bool isInRoot = folder.StartsWith('/');
        string start = (isInRoot ? folder : _index.Resolve(folder) ?? folder) is [_, ..] resolved ? $"{resolved}/" : "";
        IEnumerable<string> paths = isInRoot ? RootFiles.Keys : _index.Files.Keys.Concat(_index.Links.Keys);
        Dictionary<string, string> assets = [];
        foreach (string path in paths)
        {
            if (path.StartsWith(start, StringComparison.Ordinal))
                Add($"{prefix.TrimEnd('/')}/{path[start.Length..]}", path);
            if (!path.EndsWith(AspNetManifest, StringComparison.Ordinal) || !Exists(path))
                continue;

            // MapStaticAssets gives files fingerprinted names that exist only in this manifest.
            string webRoot = path[..(path.LastIndexOf('/') + 1)] + "wwwroot/";
            foreach (AspNetEndpoint? endpoint in ReadEndpoints(path))
            {
                if (
                    endpoint is { Selectors: null or [], Route: { } route, AssetFile: { } file }
                    && (webRoot + route).StartsWith(start, StringComparison.Ordinal)
                )
                    Add($"{prefix.TrimEnd('/')}/{(webRoot + route)[start.Length..]}", webRoot + file);
            }
        }
        return assets;

        void Add(string url, string path)
        {
            string? file = isInRoot ? path : _index.Resolve(path);
            bool isHidden = url.AsSpan(prefix.Length - 1).Contains("/.", StringComparison.Ordinal);
            if (AssetNames.IsStaticFile(url) && !isHidden && file is not null && Exists(file))
                assets[url] = file;
        }

        bool Exists(string path) => isInRoot ? RootFiles.ContainsKey(path) : _index.Files.ContainsKey(path);
    }

    /// <summary>Copies a file that <see cref="Find"/> returned.</summary>
    public void Copy(string file, Stream target)
    {
        if (!file.StartsWith('/'))
        {
            using FileStream source = File.OpenRead(Path.Combine(tree, file));
            source.CopyTo(target);
        }
        else if (RootFiles[file].DataStream is { Length: > 0 } content)
        {
            content.Position = 0;
            content.CopyTo(target);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _archive?.Dispose();

    private static string Absolute(string name) =>
        "/" + (name.StartsWith("./", StringComparison.Ordinal) ? name[2..] : name).TrimStart('/');

    private AspNetEndpoint?[] ReadEndpoints(string path)
    {
        using var json = new MemoryStream();
        Copy(path, json);
        json.Position = 0;
        try
        {
            return JsonSerializer.Deserialize(json, AspNetJson.Default.AspNetEndpoints)?.Endpoints ?? [];
        }
        catch (JsonException error)
        {
            throw new IOException($"'{path}' is not a manifest of ASP.NET Core's static assets: {error.Message}", error);
        }
    }

    private Dictionary<string, TarEntry> ReadRoot()
    {
        Dictionary<string, TarEntry> files = [];
        if (manifest.Root is null)
            return files;
        _archive?.Dispose();
        _archive = File.OpenRead(Path.Combine(tree, manifest.Root));
        try
        {
            using var reader = new TarReader(_archive, leaveOpen: true);
            while (reader.GetNextEntry() is { } entry)
            {
                if (!AssetNames.IsStaticFile(entry.Name) && !entry.Name.EndsWith(AspNetManifest, StringComparison.Ordinal))
                    continue;
                if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
                    files[Absolute(entry.Name)] = entry;
                else if (
                    entry.EntryType == TarEntryType.HardLink
                    && files.TryGetValue(Absolute(entry.LinkName), out TarEntry? same)
                )
                    files[Absolute(entry.Name)] = same;
            }
            return files;
        }
        catch (Exception error)
            when (error
                    is InvalidDataException
                        or FormatException
                        or NotSupportedException
                        or OverflowException
                        or ArgumentException
                        or InvalidOperationException
            )
        {
            throw new IOException($"'{manifest.Root}' is not an uncompressed tar archive: {error.Message}", error);
        }
    }
}

internal sealed record AspNetEndpoints(AspNetEndpoint?[]? Endpoints);

/// <summary>A URL of a static file. One with selectors is a compressed variant.</summary>
internal sealed record AspNetEndpoint(string? Route, string? AssetFile, JsonElement[]? Selectors);

[JsonSerializable(typeof(AspNetEndpoints))]
internal sealed partial class AspNetJson : JsonSerializerContext;

using System.Formats.Tar;
using System.Text;
using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Tests.Releases;

public sealed class AssetSourceTests : IDisposable
{
    private static readonly Dictionary<string, string> Files = new()
    {
        ["web/wwwroot/site.js"] = "script",
        ["web/wwwroot/index.php"] = "source",
        ["web/wwwroot/.cache/build.js"] = "hidden",
        ["web/server.js"] = "private",
        ["web/Shop.staticwebassets.endpoints.json"] = """
            { "Endpoints": [
                { "Route": "site.k3x9.js", "AssetFile": "site.js", "Selectors": [] },
                { "Route": "site.k3x9.js", "AssetFile": "index.php", "Selectors": [{ "Name": "Content-Encoding" }] },
                { "Route": "outside.js", "AssetFile": "../../../../etc/hostname" }
            ] }
            """,
    };

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("web/wwwroot")]
    [InlineData("/web/wwwroot")]
    public void Find_InTheTreeOrTheImage_HasOnlyPublicStaticFiles(string folder)
    {
        foreach ((string path, string text) in Files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{_folder}/{path}")!);
            File.WriteAllText($"{_folder}/{path}", text);
        }
        TarFile.CreateFromDirectory($"{_folder}/web", $"{_folder}/root.tar", includeBaseDirectory: true);
        var manifest = new ReleaseManifest
        {
            Application = "shop",
            Version = new(1, 0),
            Start = ["run"],
            Root = "root.tar",
            Files = [.. Files.Keys.Select(path => new ReleaseFile(path, "0644", 0, ""))],
            Links = [new("web/wwwroot/host.js", "/etc/hostname")],
        };
        using var source = new AssetSource(manifest, _folder);
        using var content = new MemoryStream();

        Dictionary<string, string> assets = source.Find("/static", folder);
        foreach (string file in assets.Values)
            source.Copy(file, content);

        Assert.Equal(["/static/site.js", "/static/site.k3x9.js"], assets.Keys.Order());
        Assert.Equal("scriptscript", Encoding.UTF8.GetString(content.ToArray()));
    }
}

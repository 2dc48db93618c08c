using System.Text.Json;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Tests.Fakes;

/// <summary>Releases of the application "web", which has a gateway and no managed port.</summary>
internal static class WebRelease
{
    public static TestRelease Of(string version, Func<ReleaseManifest, ReleaseManifest>? change = null)
    {
        using var section = JsonDocument.Parse($$"""{"listen":"tcp/{{FreePort.Reserve()}}","upstream":8000}""");
        GatewayManifest gateway = ReleaseManifestReader.ReadGateway(section.RootElement);
        change ??= same => same;
        return TestRelease.Of("web", version, manifest => change(manifest with { Ports = [], State = [], Gateway = gateway }));
    }
}

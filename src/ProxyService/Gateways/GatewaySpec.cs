using System.Globalization;
using VersionManager.Contracts;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Gateways;

/// <summary>What process an application's gateway shall be; another one replaces it when this differs.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Listen">Where clients connect: what each version that is wished to run says, the newest one's first.</param>
/// <param name="Release">Of a gateway program, the version that brings it; null for the HTTP gateway.</param>
/// <param name="Stamp">Tells one build of the program from another.</param>
internal sealed record GatewaySpec(string Application, string Listen, Version? Release, string Stamp)
{
    /// <summary>Which of the ports serves HTTPS; null for none.</summary>
    public int? HttpsPort { get; init; }

    /// <summary>The trusted proxies, separated by spaces; null for none.</summary>
    public string? TrustedProxies { get; init; }

    /// <summary>The ports of <see cref="Listen"/>.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public IReadOnlyList<ManagedPort> Ports => [.. Listen.Split(' ').Select(ManagedPort.Parse)];

    /// <summary>What the releases and the operator of an application ask for.</summary>
    /// <param name="application">The application's name.</param>
    /// <param name="releases">Those that are wished to run, have a gateway section, newest first; at least one.</param>
    /// <param name="program">The program of HTTP gateways.</param>
    /// <param name="settings">The operator's settings.</param>
    public static GatewaySpec Of(string application, IReadOnlyList<Release> releases, string program, GatewaySettings settings)
    {
        IEnumerable<string> ports = releases
            .SelectMany(release => release.Manifest.Gateway!.Ports)
            .Distinct(StringComparer.Ordinal);
        if (releases[0].Manifest.Gateway!.Program is not null)
            return new GatewaySpec(application, string.Join(' ', ports), releases[0].Manifest.Version, "");
        if (settings.Https is { } https)
            ports = ports.Union([new ManagedPort(TransportProtocol.Tcp, https.Port).ToString()], StringComparer.Ordinal);
        return new GatewaySpec(application, string.Join(' ', ports), null, StampOf(program))
        {
            HttpsPort = settings.Https?.Port,
            TrustedProxies = settings.TrustedProxies is [] ? null : string.Join(' ', settings.TrustedProxies),
        };
    }

    private static string StampOf(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? string.Create(CultureInfo.InvariantCulture, $"{file.Length}-{file.LastWriteTimeUtc.Ticks}") : "";
    }
}

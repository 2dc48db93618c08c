using System.Collections;
using System.Management.Automation;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

public sealed partial class NewAppReleaseCommand
{
    /// <summary>Public static files, as URL paths and their folders: <c>@{ '/assets' = 'dist/assets' }</c>. The gateway serves
    /// them to the pages of every other version. A folder is relative to the release, or absolute in its image.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public IDictionary? Asset { get; set; }

    private GatewayManifest? GatewaySection()
    {
        if (Asset is not { Count: > 0 })
            return Gateway is null ? null : GatewayFields.Read(PlainValue.Of(Gateway));
        if (Gateway is null)
            throw new ReleaseFormatException([
                new("gateway", "is missing. The gateway serves assets, so -Asset needs -Gateway."),
            ]);

        Dictionary<string, object?> assets = [];
        foreach ((string prefix, object? folder) in PlainValue.Of(Asset))
            assets["/" + prefix.Trim('/')] = folder is string text ? Tidy(text.Replace('\\', '/').TrimEnd('/')) : folder;
        return GatewayFields.Read(new Dictionary<string, object?>(PlainValue.Of(Gateway)) { ["assets"] = assets });

        static string Tidy(string folder) => folder.StartsWith("./", StringComparison.Ordinal) ? folder[2..] : folder;
    }
}

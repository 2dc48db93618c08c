using System.Collections;
using System.Management.Automation;

namespace VersionManager.Cmdlets;

public sealed partial class NewAppReleaseCommand
{
    /// <summary>Has the gateway send each write to every running version, in place of a strategy. Use it only if each version
    /// has its own data: a shared database would get each write twice.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public SwitchParameter FanOut { get; set; }

    /// <summary>Public static files, as URL paths and their folders: <c>@{ '/assets' = 'dist/assets' }</c>. The gateway serves
    /// them to the pages of every other version. A folder is relative to the release, or absolute in its image.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public IDictionary? Asset { get; set; }

    /// <summary>Headers for the assets that the gateway serves: <c>@{ 'Access-Control-Allow-Origin' = '*' }</c>.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public IDictionary? AssetHeader { get; set; }
}

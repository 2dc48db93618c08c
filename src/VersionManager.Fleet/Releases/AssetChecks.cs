using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Finds asset folders from which a gateway could serve nothing.</summary>
internal static class AssetChecks
{
    public static List<Finding> Find(string folder, ReleaseManifest manifest)
    {
        if (manifest.Gateway?.Assets is not { } assets)
            return [];
        using var source = new AssetSource(manifest, folder);
        return
        [
            .. from asset in assets
            where source.Find(asset.Key, asset.Value).Count == 0
            select Finding.Error(
                $"The asset folder '{asset.Value}' is missing, or has no scripts, styles, images or fonts. "
                    + "Give a folder relative to the release, or an absolute one in its image."
            ),
        ];
    }
}

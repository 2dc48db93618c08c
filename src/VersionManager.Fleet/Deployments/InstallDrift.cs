using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.Deployments;

/// <summary>Finds the keys of a file's Install section that installed daemons do not honour. Other applications may share a node,
/// so one application's file does not reconfigure it.</summary>
internal static class InstallDrift
{
    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, object> section, IReadOnlyList<VmNode> nodes) =>
        from entry in section
        let names = NodeNames.Of(nodes.Where(node => node.Id is not null && !IsInEffect(entry.Key, $"{entry.Value}", node)))
        where names.Length > 0
        select $"Install.{entry.Key} is not in effect on {names}. Apply it with Install-VmNode -{entry.Key}.";

    private static bool IsInEffect(string key, string value, VmNode node) =>
        key switch
        {
            "FleetKey" => node.FleetKeys.Count > 0,
            "AllowedSigner" => node.RequiresSignature == true,
            "RequireSignedRecords" => node.RequiresSignedRecords == bool.Parse(value),
            "IPv6" => node.IPv6Address is not null == bool.Parse(value),
            "Address" => new NodeSettings(value).AreHeededBy(node.InterfaceAddress, null),
            "MetricsListen" => new NodeSettings(MetricsListen: value).HasMetricsListener(node.MetricsListen),
            _ => true,
        };
}

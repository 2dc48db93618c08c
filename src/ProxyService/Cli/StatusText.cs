using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Rules;

namespace VersionManager.ProxyService.Cli;

/// <summary>The output of <c>vmproxy status</c>.</summary>
internal static class StatusText
{
    private const double Megabyte = 1 << 20;

    public static async Task WriteAsync(ControlClient client, TextWriter output, CancellationToken cancellation)
    {
        ContractsJson json = ContractsJson.Default;
        NodeInfo node = await GetAsync("node", json.NodeInfo);
        IReadOnlyList<TrafficInfo> traffic = (await GetAsync("traffic", json.TrafficList)).Items;
        IReadOnlyList<PortInfo> ports = await GetAsync("ports", json.IReadOnlyListPortInfo);
        UpgradeList upgrades = await GetAsync("upgrades", json.UpgradeList);
        string[] details =
        [
            .. Warnings(node).Select(warning => "warning: " + warning),
            .. (await GetAsync("versions", json.IReadOnlyListAppVersionInfo)).Select(Describe),
            .. traffic.Where(item => item.Reason is not null).Select(item => $"clients of {item.Application}: {item.Reason}"),
            .. ports.GroupBy(port => port.Application).Select(Describe),
            .. upgrades.Items.Where(upgrade => upgrade.State != UpgradeState.Succeeded).Select(Describe),
            .. (await GetAsync("paths", json.IReadOnlyListPathInfo)).Select(Describe),
            .. (await GetAsync("gateways", json.IReadOnlyListGatewayInfo)).Select(Describe),
        ];
        // Further lines of a reason are indented, so that they cannot pass for entries.
        foreach (string entry in details.Select(detail => "  " + detail).Prepend(Describe(node)))
            await output.WriteLineAsync(TerminalText.Escape(entry).ReplaceLineEndings("\n    ").AsMemory(), cancellation);

        Task<T> GetAsync<T>(string resource, JsonTypeInfo<T> type)
            where T : class => client.GetAsync("/v1/" + resource, type, cancellation);
    }

    internal static string Describe(AppVersionInfo version) =>
        $"{version.Application} {version.Version} {Lower(version.State)}"
        + (version.IsDefault ? " default" : "")
        + (version.IsMaximal ? " maximal" : "")
        + (version.Role == TrafficRole.Stale ? " stale" : "")
        + (version.Label is null ? "" : $" ({version.Label})")
        + Reason(version.Reason)
        + (version.Warning is null ? "" : $"\nwarning: {version.Warning}");

    internal static string Describe(UpgradeInfo upgrade) =>
        $"upgrade to {upgrade.Application} {upgrade.Version}: {Lower(upgrade.State)}"
        + (upgrade.Steps.FirstOrDefault(step => step.State == UpgradeState.Running) is { } running ? $" {running.Step}" : "")
        + $", attempt {upgrade.Attempt}"
        + (upgrade.Source is null ? "" : $", from {upgrade.Source}, {Size(upgrade.BytesReceived)} received")
        + Reason(upgrade.Reason);

    private static string Describe(NodeInfo node) =>
        $"node {node.Id} ({node.HostName}) {node.Address}"
        + (node.InterfaceAddress is null ? "" : $" through NAT to {node.InterfaceAddress}")
        + $" on {node.Uplink}, vmproxy {node.DaemonBuild ?? node.DaemonVersion}, "
        + $"up since {node.Started:u}, {Size(node.ResidentBytes)}, isolations: "
        + (node.Isolations.Count == 0 ? "none" : string.Join(", ", node.Isolations.Select(Lower)));

    private static string Describe(IGrouping<string, PortInfo> ports) =>
        $"ports of {ports.Key}: {Ranges(ports.Select(port => new ManagedPort(port.Protocol, port.Port)))}";

    private static string Describe(PathInfo path)
    {
        string way = path.Reason switch
        {
            PathReason.Offloaded => "kernel",
            PathReason.Unmanaged => "plain",
            PathReason.PeerUnauthenticated => "none",
            _ => "userspace",
        };
        string carried = path.Ports.Count == 0 ? "" : " of " + Ranges(path.Ports.Select(ManagedPort.Parse));
        return $"{path.Application} {path.Version} to {path.Peer}: {way} ({path.Reason}){carried}";
    }

    private static string Describe(GatewayInfo gateway) =>
        $"gateway of {gateway.Application}"
        + (gateway.Program is null ? "" : $" (program of {gateway.Program})")
        + $" on {gateway.Listen}: {Lower(gateway.State)}"
        + (gateway.ProcessId is { } process ? $", process {process}" : "")
        + (gateway.Divergences is > 0 ? $", {gateway.Divergences} divergences" : "")
        + Reason(gateway.Reason);

    private static IEnumerable<string> Warnings(NodeInfo node)
    {
        if (!node.RequiresSignature)
            yield return "this node runs any release, even an unsigned one (Install-VmNode -AllowedSigner changes that)";
        if (node.FleetKeys is null)
            yield return "this node has no fleet key, so it has no peers (Install-VmNode gives it the key)";
        if (node.KeylessNodes is { } keyless)
            yield return $"these nodes lack the fleet key, and exchange no releases with this one: {string.Join(", ", keyless)} "
                + "(Install-VmNode gives it to them, 'vmproxy forget ADDRESS' removes one that is gone or not yours)";
        foreach (string warning in node.Warnings ?? [])
            yield return warning;
    }

    private static string Reason(string? reason) => reason is null ? "" : ": " + reason;

    private static string Size(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / Megabyte:0.0} MB");

    private static string Lower<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    /// <summary>Ports in one line, those that follow each other as a range.</summary>
    private static string Ranges(IEnumerable<ManagedPort> ports) =>
        string.Join(
            ' ',
            from of in ports.GroupBy(port => port.Protocol)
            from range in RuleText.Of(of.Select(port => port.Port)).Split(", ")
            select $"{of.Key.ToString().ToLowerInvariant()}/{range}"
        );
}

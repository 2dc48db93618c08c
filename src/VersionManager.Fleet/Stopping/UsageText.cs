using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Stopping;

/// <summary>Describes the usage of a version.</summary>
internal static class UsageText
{
    private const int MaximalNames = 5;

    /// <summary>The version's usage and users; null when nobody has used it lately.</summary>
    public static async Task<string?> OfAsync(VmNode node, string application, Version version, CancellationToken cancellation)
    {
        if (await FindAsync(node, application, version, cancellation).ConfigureAwait(false) is not { IsInUse: true } usage)
            return null;
        string[] users = [.. usage.Users.Take(MaximalNames).Select(u => $"{Name(u.Kind)} {u.IPAddress}")];
        string more = usage.Users.Count > MaximalNames ? $" and {usage.Users.Count - MaximalNames} more" : "";
        string use = usage.IsBusy ? $"is in use: {Count(usage)}" : LastUse(usage);
        string by = users.Length == 0 ? "" : $"; lately by {string.Join(", ", users)}{more}";
        return $"{node.Name}: {application} {version} {use}{by}.";
    }

    /// <summary>What a draining version still waits for.</summary>
    public static async Task<string> LeftAsync(
        VmNode node,
        string application,
        Version version,
        CancellationToken cancellation
    ) =>
        await FindAsync(node, application, version, cancellation).ConfigureAwait(false) is { IsBusy: true } usage
            ? $"Waiting for {Count(usage)}"
            : "Stopping the guest";

    /// <summary>What a stop has cut off; empty for nothing.</summary>
    public static string Cut(AppVersionInfo stopped) =>
        Count((stopped.CutRequests ?? 0, "request"), (stopped.CutConnections ?? 0, "open connection"));

    private static async Task<AppUsage?> FindAsync(
        VmNode node,
        string application,
        Version version,
        CancellationToken cancellation
    )
    {
        try
        {
            IReadOnlyList<AppUsageInfo> all = await node.Client.GetUsageAsync(application, cancellation).ConfigureAwait(false);
            return all.FirstOrDefault(u => u.Application == application && u.Version == version) is { } found
                ? new AppUsage(node.Name, found)
                : null;
        }
        catch (ProblemException error) when (error.Code == ProblemCode.NotFound)
        {
            // A daemon that does not count it yet.
            return null;
        }
    }

    private static string Count(AppUsage usage) => Count((usage.OpenFlows, "open flow"), (usage.InFlight, "request"));

    private static string Count(params (long, string)[] counts) =>
        string.Join(" and ", counts.Where(c => c.Item1 > 0).Select(c => $"{c.Item1} {c.Item2}{(c.Item1 == 1 ? "" : "s")}"));

    private static string LastUse(AppUsage usage) =>
        $"was used {Math.Max(0, (DateTimeOffset.UtcNow - usage.LastUse!.Value).TotalSeconds):0} s ago";

    private static string Name(UsageUserKind kind) =>
        kind switch
        {
            UsageUserKind.Node => "node",
            UsageUserKind.GatewayClient => "gateway client",
            _ => "client",
        };
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>Finds the server that is to be upgraded. The operator need not name a host's only one.</summary>
public static class UpgradeSearch
{
    public static readonly Rule NoServerFound = Rule.Refusal(
        "The host runs no PostgreSQL, MySQL, MariaDB, Redis, Valkey or etcd{place}.",
        "Start the server first."
    );

    public static readonly Rule SeveralServers = Rule.Refusal("The host has several servers: {servers}.", "Choose one.");

    /// <param name="unit">The unit that the operator has named, if any.</param>
    /// <param name="port">Likewise, the port.</param>
    /// <param name="names">The names of the processes that the recipes know.</param>
    /// <exception cref="Hooks.HookException">There is no such server, or several.</exception>
    public static ServerSearch Find(string? unit, string? port, string[] names)
    {
        if (unit is null && port is null)
        {
            (string? Unit, string? Port, string Choice)[] all = [.. FindAll(names)];
            CheckOnly([.. all.Select(each => each.Choice)]).Require();
            (unit, port, _) = all[0];
        }
        var search = ServerSearch.Observe(unit, port);
        search.Check().Require();
        if (!names.Contains(search.Process?.Name))
            throw new Hooks.HookException($"{NoServerFound.Of(unit is null ? $" on port {port}" : $" as {unit}")}");
        return search;
    }

    public static IEnumerable<Finding> CheckOnly(string[] servers) =>
        servers switch
        {
            [] => [NoServerFound.Of("")],
            [_] => [],
            _ => [SeveralServers.Of(servers.Order(StringComparer.Ordinal).ToArray())],
        };

    private static IEnumerable<(string? Unit, string? Port, string Choice)> FindAll(string[] names)
    {
        int[] named = [.. names.SelectMany(HostProcess.Named)];
        bool hasClusterNode = false;
        foreach (IGrouping<int, Listener> own in Listener.All().OrderBy(each => each.Port).GroupBy(each => each.Process))
        {
            if (!named.Contains(own.Key) || named.Contains(HostProcess.ParentOf(own.Key)))
                continue;
            // A Sentinel, and the host's other nodes of a Redis Cluster, are upgraded with their server.
            string title = HostProcess.Text(own.Key, "cmdline");
            bool isClusterNode = title.Contains("[cluster]", StringComparison.Ordinal);
            if (title.Contains("[sentinel]", StringComparison.Ordinal) || (isClusterNode && hasClusterNode))
                continue;
            hasClusterNode |= isClusterNode;
            if (own.FirstOrDefault(each => each.Port > 0) is { } tcp)
                yield return (null, $"{tcp.Port}", $"-Port {tcp.Port} ({HostProcess.Text(own.Key, "comm").Trim()})");
            else if (HostProcess.Find(own.Key)?.Unit is string unit)
                yield return (unit, null, $"-Unit {unit}");
        }
    }
}

using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Pooling;

/// <summary>Lists the source's clients. A pooler's clients stand in for its own sessions.</summary>
internal static class ClientListing
{
    public static IEnumerable<Client> Of(Server source, IEnumerable<PoolerConsole> running)
    {
        // Every member of a cluster knows the same others.
        PoolerConsole[] poolers = [.. running.Where(console => console.IsOwn || !source.IsStandby)];
        HashSet<string> pooled =
        [
            .. from console in poolers
            from row in console.Show("SERVERS").Where(console.Covers)
            select row.GetValueOrDefault("remote_pid", ""),
        ];
        using Session session = source.Open();
        List<(string Process, Client Client)> sessions = session.Query(
            """
            SELECT pid::text, coalesce(host(client_addr), 'local'), textsend(application_name), textsend(coalesce(usename, ''))
            FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name !~ '^(vmproxy_cutover |Patroni)'
            """,
            row => (row.GetString(0), new Client(row.GetString(1), Client.NameOf(Session.Name(row, 2), Session.Name(row, 3))))
        );
        return
        [
            .. from each in sessions where !pooled.Contains(each.Process) select each.Client,
            .. from console in poolers
            from row in console.Show("CLIENTS").Where(console.Covers)
            let name = Client.NameOf(row.GetValueOrDefault("application_name"), row["user"])
            select new Client(row["addr"] == "unix" ? "local" : row["addr"], name, IsPooled: true),
        ];
    }
}

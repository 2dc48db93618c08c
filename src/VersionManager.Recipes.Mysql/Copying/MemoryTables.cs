using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Fills MariaDB's MEMORY tables in the target. No file has their rows, and each restart empties them.</summary>
internal sealed class MemoryTables(ServerPair servers)
{
    private const string Tables = $"{Catalog.UserTables} AND engine = 'MEMORY'";

    private readonly string _file = new Options(servers.Hook).State["memory-filled"];
    private readonly string _starts = string.Join(
        ' ',
        new[] { servers.SourceState, servers.TargetState }.Select(state => File.GetLastWriteTimeUtc(state.Started).Ticks).Order()
    );

    private bool IsFilled => !AreCopied(servers.Target) || Files.ReadOrEmpty(_file) == _starts;

    /// <summary>
    /// The first session that opens such a table after a start logs that it is empty. A primary's replicas need that, and on any
    /// other server it would be a transaction of its own.
    /// </summary>
    public static void Open(Session server, bool isPrimary)
    {
        if (!AreCopied(server))
            return;
        if (isPrimary)
            server.Execute("SET @vmproxy = 1, sql_log_bin = 1, net_write_timeout = 86400");
        foreach (string[] table in server.Rows(Tables))
            server.ValueUnlessAltered($"SELECT 1 FROM {Session.Identifier(table)} LIMIT 1");
    }

    /// <summary>Starts replication, which tolerates missing rows until <see cref="TryFill"/>.</summary>
    public Channel FollowSource()
    {
        if (!IsFilled && servers.Target.Rows(Tables).Count == 0)
            Files.Replace(_file, _starts, isDurable: false);
        if (!IsFilled)
            servers.Target.Execute("SET GLOBAL slave_exec_mode = IDEMPOTENT");
        return Channel.FollowSource(servers);
    }

    /// <summary>Returns false if the target must catch up first.</summary>
    public bool TryFill()
    {
        (Session source, Session target) = (servers.Source, servers.Target);
        if (IsFilled)
            return true;
        if (!target.Reaches(source.Executed))
            return false;
        if (source.Rows(Tables) is [_, ..] tables)
        {
            var limit = LockLimit.Lock(source, tables, servers.Hook);
            try
            {
                for (string position = source.Executed; !target.Reaches(position); )
                    limit.Check();
                tables.ForEach(table => new TableCopy(source, target, table[0], table[1]).Run(_ => limit.Check()));
            }
            finally
            {
                source.Execute("UNLOCK TABLES");
            }
        }
        target.Execute("SET GLOBAL slave_exec_mode = ?", source.Global("slave_exec_mode"));
        Files.Replace(_file, _starts, isDurable: false);
        return true;
    }

    private static bool AreCopied(Session server) => server.Dialect.LockedEngines.Contains("MEMORY");
}

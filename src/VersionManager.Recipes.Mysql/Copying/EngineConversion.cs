using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Converts a MySQL source's MyISAM and MEMORY tables, which neither a clone nor a snapshot has.</summary>
internal static class EngineConversion
{
    private const string Tables = $"{Catalog.UserTables} AND engine IN ('MyISAM', 'MEMORY')";

    /// <summary>A rehearsal or a rebuild must not change the source.</summary>
    public static bool IsAllowed(ServerPair servers) =>
        Options.ConvertEngines.Text(servers.Hook) == "yes"
        && servers.Cutover is { IsShadow: false, IsRebuild: false }
        && servers.Dialect.LockedEngines is [];

    public static void Run(ServerPair servers, bool isReplica)
    {
        if (!IsAllowed(servers))
            return;
        if (isReplica)
            Waiting.Until(
                () => servers.Source.Rows(Tables) is [],
                TimeSpan.FromHours(1),
                "The primary has not converted its tables"
            );
        foreach (string[] table in servers.Source.Rows(Tables))
        {
            servers.Hook.Begin(0.01, $"Converting {Session.Identifier(table)} to InnoDB");
            using Session session = servers.OpenSource();
            string id = session.Value("SELECT CONNECTION_ID()");
            string statement =
                $"ALTER TABLE {Session.Identifier(table)} {Unreplicated.KeepDefaults(session, table)}ENGINE = InnoDB";
            var limit = new LockLimit(servers.Hook);
            var conversion = Task.Run(() => session.Execute($"SET @vmproxy = 1, sql_log_bin = 1; {statement}"));
            try
            {
                while (Task.WaitAny([conversion], TimeSpan.FromMilliseconds(200)) < 0)
                    limit.Check();
            }
            finally
            {
                servers.Source.Execute($"KILL QUERY {id}");
                Task.WaitAny(conversion);
            }
            conversion.GetAwaiter().GetResult();
        }
    }
}

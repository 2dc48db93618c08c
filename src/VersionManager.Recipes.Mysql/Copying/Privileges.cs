using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Adapts copied grants to the target's privileges, as MySQL's own upgrade does.</summary>
internal static class Privileges
{
    /// <summary>Those that only one of 8.0 and 8.4 has.</summary>
    public const string OfOneSeries = $"'SET_USER_ID', {Added}";

    private const string Added =
        "'SET_ANY_DEFINER', 'ALLOW_NONEXISTENT_DEFINER', 'TRANSACTION_GTID_TAG', 'OPTIMIZE_LOCAL_TABLE', 'FLUSH_PRIVILEGES'";

    public static bool Is80(Session server) => server.Global("version").StartsWith("8.0.", StringComparison.Ordinal);

    public static void Translate(Session source, Session target)
    {
        void Grant(string privilege, string holdersOf) =>
            target.Execute(
                "INSERT IGNORE mysql.global_grants SELECT user, host, ?, with_grant_option "
                    + "FROM mysql.global_grants WHERE priv = ?",
                privilege,
                holdersOf
            );

        if (Is80(source) == Is80(target))
            return;
        if (Is80(target))
        {
            Grant("SET_USER_ID", "SET_ANY_DEFINER");
            target.Execute($"DELETE FROM mysql.global_grants WHERE priv IN ({Added})");
            return;
        }
        Grant("SET_ANY_DEFINER", "SET_USER_ID");
        Grant("ALLOW_NONEXISTENT_DEFINER", "SET_USER_ID");
        Grant("TRANSACTION_GTID_TAG", "BINLOG_ADMIN");
        Grant("OPTIMIZE_LOCAL_TABLE", "SYSTEM_USER");
        target.Execute(
            """
            INSERT IGNORE mysql.global_grants SELECT user, host, 'FLUSH_PRIVILEGES', grant_priv
            FROM mysql.user WHERE reload_priv = 'Y';
            DELETE FROM mysql.global_grants WHERE priv = 'SET_USER_ID'
            """
        );
    }
}

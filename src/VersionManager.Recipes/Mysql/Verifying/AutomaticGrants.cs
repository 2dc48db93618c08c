using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>An account's EXECUTE or ALTER ROUTINE on one routine. All parts are SQL.</summary>
internal sealed record RoutineGrant(string Privilege, string Routine, string Account);

/// <summary>
/// With automatic_sp_privileges, the source grants a new routine to its creator without logging it. A replica grants it to its
/// definer instead. Turning the variable off there would lose the creator's grants, and keep those of dropped routines.
/// </summary>
internal static class AutomaticGrants
{
    /// <summary>Each grant comes with whether it may be automatic. Other differences are left to the comparison.</summary>
    public static List<string> Plan(Dictionary<RoutineGrant, bool> source, Dictionary<RoutineGrant, bool> target) =>
        [
            .. from grant in source.Keys.Except(target.Keys)
            where source[grant]
            select $"GRANT {grant.Privilege} ON {grant.Routine} TO {grant.Account}",
            .. from grant in target.Keys.Except(source.Keys)
            where target[grant]
            select $"REVOKE {grant.Privilege} ON {grant.Routine} FROM {grant.Account}",
        ];

    /// <summary>Gives the target the source's automatic grants, unless a statement that changes them may be on its way.</summary>
    public static void Align(ServerPair servers, Func<bool> isCatalogChanging)
    {
        HashSet<string> accounts = [.. servers.Target.Rows("SELECT user, host FROM mysql.user").Select(AccountOf)];
        List<string> statements = Plan(Read(servers.Source, accounts), Read(servers.Target, accounts));
        if (statements.Count == 0 || isCatalogChanging())
            return;
        try
        {
            servers.Dialect.WriteBehindFence(
                servers.Target,
                () => statements.ForEach(statement => servers.Target.Execute(statement))
            );
        }
        catch (HookException error) when (error.InnerException is MySqlException { Number: 1133 or 1141 or 1305 or 1403 or 1410 })
        {
            // The routine, the account or the grant is gone. The comparison decides whether it should be.
        }
    }

    // MariaDB's GRANT would create an account that the target lacks.
    private static Dictionary<RoutineGrant, bool> Read(Session server, HashSet<string> accounts)
    {
        const string Grants = "SELECT user, host, db, routine_name, routine_type, proc_priv, grantor FROM mysql.procs_priv";
        const string Routines = "SELECT routine_schema, routine_name, definer FROM information_schema.routines";
        List<string[]> rows = server.Rows(Grants).FindAll(row => row[1] != "" && accounts.Contains(AccountOf(row)));
        if (rows.Count == 0)
            return [];
        HashSet<(string, string, string)> definers =
        [
            .. server.Rows(Routines).Select(row => (row[0], row[1].ToLowerInvariant(), row[2])),
        ];
        Dictionary<RoutineGrant, bool> grants = [];
        foreach (string[] row in rows)
        {
            bool isAutomatic =
                definers.Contains((row[2], row[3].ToLowerInvariant(), $"{row[0]}@{row[1]}"))
                || row[6].StartsWith($"{row[0]}@", StringComparison.Ordinal);
            foreach (string privilege in row[5].Split(',').Intersect(["Execute", "Alter Routine"]))
                grants[new(privilege, $"{row[4]} {Session.Identifier(row[2], row[3].ToLowerInvariant())}", AccountOf(row))] =
                    isAutomatic;
        }
        return grants;
    }

    private static string AccountOf(string[] row) => $"{Session.Identifier(row[0])}@{Session.Identifier(row[1])}";
}

using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>An account's EXECUTE or ALTER ROUTINE on one routine.</summary>
/// <param name="Row">The literals of its key in mysql.procs_priv.</param>
/// <param name="Bit">Its value in the set proc_priv.</param>
internal sealed record RoutineGrant(string Row, int Bit);

/// <summary>
/// With automatic_sp_privileges, the source grants a new routine to its creator without logging it. A replica grants it to its
/// definer instead. Turning the variable off there would lose the creator's grants, and keep those of dropped routines.
/// The recipe's account has no GRANT OPTION, so it writes the source's rows, as a logical copy does.
/// </summary>
internal static class AutomaticGrants
{
    public const string Reload = "FLUSH LOCAL PRIVILEGES";

    private const string Key = "user, host, db, routine_name, routine_type";

    /// <summary>The grants that the other server lacks and that may be automatic. The rest is left to the comparison.</summary>
    public static IEnumerable<RoutineGrant> OnlyIn(Dictionary<RoutineGrant, bool> one, Dictionary<RoutineGrant, bool> other) =>
        one.Keys.Where(grant => one[grant] && !other.ContainsKey(grant));

    /// <summary>Gives the target the source's automatic grants, unless a statement that changes them may be on its way.</summary>
    /// <returns>The number of statements that have written to the target.</returns>
    public static int Align(ServerPair servers, Func<bool> isCatalogChanging)
    {
        (var source, var target) = (Read(servers.Source), Read(servers.Target));
        string[] statements = [.. OnlyIn(target, source).SelectMany(Revoke), .. OnlyIn(source, target).Select(Grant)];
        if (statements is [] || isCatalogChanging())
            return 0;
        servers.Dialect.WriteBehindFence(servers.Target, () => servers.Target.Execute(string.Join(';', [.. statements, Reload])));
        return statements.Length;
    }

    private static string Grant(RoutineGrant grant) =>
        $"INSERT mysql.procs_priv ({Key}, grantor, proc_priv) VALUES ({grant.Row}, CONCAT(user, '@', host), {grant.Bit}) "
        + $"ON DUPLICATE KEY UPDATE proc_priv = proc_priv | {grant.Bit}";

    private static string[] Revoke(RoutineGrant grant) =>
        [
            $"UPDATE mysql.procs_priv SET proc_priv = proc_priv & ~{grant.Bit} WHERE ({Key}) = ({grant.Row})",
            $"DELETE FROM mysql.procs_priv WHERE ({Key}) = ({grant.Row}) AND proc_priv = ''",
        ];

    // Each grant comes with whether it may be automatic.
    private static Dictionary<RoutineGrant, bool> Read(Session server)
    {
        List<string[]> rows = server.Rows($"SELECT {Key}, proc_priv, grantor FROM mysql.procs_priv");
        if (rows.Count == 0)
            return [];
        ILookup<(string, string), string> definers = server
            .Rows("SELECT routine_schema, routine_name, definer FROM information_schema.routines")
            .ToLookup(row => (row[0], row[1].ToUpperInvariant()), row => row[2]);
        Dictionary<RoutineGrant, bool> grants = [];
        foreach (string[] row in rows)
        {
            // DROP SCHEMA leaves the grants of its routines behind.
            string[] owners = [.. definers[(row[2], row[3].ToUpperInvariant())]];
            bool isAutomatic =
                owners is []
                || owners.Contains($"{row[0]}@{row[1]}")
                || row[6].StartsWith($"{row[0]}@", StringComparison.Ordinal);
            foreach (string privilege in row[5].Split(',').Intersect(["Execute", "Alter Routine"]))
                grants[new(string.Join(", ", row[..5].Select(Session.Literal)), privilege == "Execute" ? 1 : 2)] = isAutomatic;
        }
        return grants;
    }
}

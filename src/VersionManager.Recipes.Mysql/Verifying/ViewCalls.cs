using System.Globalization;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>
/// Shows whether MariaDB's applier may have run a function of a view. It has all privileges (init_slave_thread in sql/slave.cc),
/// which an INVOKER function inherits, and no setting keeps mysql_create_view in sql/sql_view.cc from evaluating the call.
/// The Performance Schema counts an applier under the account that started it, and keeps these sums if the function is dropped.
/// </summary>
/// <param name="Started">The start of the server, at which both counts were 0.</param>
/// <param name="Statements">Replicated statements that open a view. GRANT does so for a privilege on a column.</param>
/// <param name="Instructions">Of stored programs. Events count too, as do DEFINER views that the recipe opens.</param>
internal sealed record ViewCalls(long Started, long Statements, long Instructions)
{
    public const string Difference = "whatever a view's function has done while replication created or granted the view";

    private const string Counts = $"""
        SELECT IFNULL(SUM(IF(event_name RLIKE '/sql/(create_view|grant|revoke)$', count_star, 0)), 0),
            IFNULL(SUM(IF(event_name LIKE 'statement/sp/%', count_star, 0)), 0)
        FROM performance_schema.events_statements_summary_by_user_by_event_name
        WHERE user = '{Server.Account}' AND count_star > 0
        """;

    public static ViewCalls? Observe(Session server, StateFolder state)
    {
        if (server.Dialect != Dialect.MariaDb)
            return null;
        long[] counts = [.. server.Rows(Counts)[0].Select(count => long.Parse(count, CultureInfo.InvariantCulture))];
        return new(File.GetLastWriteTimeUtc(state.Started).Ticks, counts[0], counts[1]);
    }

    /// <summary>Without counts of this run of the server, everything since its start is taken for the applier's.</summary>
    public bool HaveOccurredSince(ViewCalls? earlier)
    {
        ViewCalls start = earlier?.Started == Started ? earlier : new(Started, 0, 0);
        return Statements > start.Statements && Instructions > start.Instructions;
    }
}

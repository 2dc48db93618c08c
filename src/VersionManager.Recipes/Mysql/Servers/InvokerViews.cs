using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>
/// MariaDB evaluates an argument such as that of ROUND(1.5, f()) when it creates or opens a view. With SQL SECURITY INVOKER, a
/// user's function then has the privileges of the recipe's session.
/// </summary>
internal static class InvokerViews
{
    /// <summary>
    /// Ends the condition of each query of information_schema.columns, and of information_schema.tables beyond names, types and
    /// engines. Only a condition on the names is applied before a view is opened. For MySQL, this is a comment.
    /// </summary>
    public const string Skip = $"""
        /*M! AND NOT FIND_IN_SET({Key}, (SELECT IFNULL(GROUP_CONCAT({Key}), '') FROM information_schema.views
            WHERE security_type = 'INVOKER' AND table_schema NOT IN ('mysql', 'sys', 'performance_schema'))) */
        """;

    private const string Key = "MD5(CONCAT(table_schema, 0x00, table_name))";

    // Below a function with SQL SECURITY DEFINER, that definer is the invoker. So only direct calls count.
    private const string Called = """
        SELECT DISTINCT CONCAT(db, '.', name) FROM mysql.proc JOIN information_schema.views
            ON REPLACE(view_definition, '`', '') LIKE CONCAT('%', REPLACE(name, '`', ''), IF(type = 'FUNCTION', '(%', '.%'))
                ESCAPE '`'
        WHERE proc.security_type = 'INVOKER' AND type <> 'PROCEDURE' AND db <> 'sys' AND table_schema NOT IN ('mysql', 'sys')
        """;

    public static readonly Rule CodeRunsAsSuperuser = Rule.Warning(
        Harm.None,
        "Views call these SQL SECURITY INVOKER functions, which MariaDB's upgrade, dump and replication can run "
            + "with all privileges: {functions}.",
        "Review them first, or run ALTER FUNCTION name SQL SECURITY DEFINER."
    );

    /// <summary>The functions and packages whose names occur as calls in views. This opens no view.</summary>
    public static List<string> FindFunctions(Session server) =>
        server.Dialect.Choose<List<string>>(() => [], () => server.Column(Called));

    public static Finding[] Check(List<string> functions) => CodeRunsAsSuperuser.IfAny(functions);
}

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

    /// <summary>Has a row if the server has a function that such a view could call.</summary>
    public const string AnyFunction = $"SELECT 1 FROM mysql.proc WHERE {OfInvoker} LIMIT 1";

    private const string OfInvoker = "proc.security_type = 'INVOKER' AND type <> 'PROCEDURE' AND db <> 'sys'";

    // Below a function with SQL SECURITY DEFINER, that definer is the invoker. So only direct calls count. This opens no view.
    private const string Calls = $"""
        mysql.proc JOIN information_schema.views
            ON REPLACE(view_definition, '`', '') LIKE CONCAT('%', REPLACE(name, '`', ''), IF(type = 'FUNCTION', '(%', '.%'))
                ESCAPE '`'
        WHERE {OfInvoker} AND table_schema NOT IN ('mysql', 'sys')
        """;

    // A view with SQL SECURITY DEFINER calls as its definer. The author of a view chooses the arguments, and so counts too.
    private const string InDump =
        $"SELECT CONCAT(db, '.', name), proc.definer, views.definer FROM {Calls} AND views.security_type = 'INVOKER' ORDER BY 1";

    private const string Superusers =
        "SELECT CONCAT(user, '@', host) FROM mysql.user WHERE super_priv = 'Y' AND insert_priv = 'Y'";

    public static readonly Rule CodeRunsAsSuperuser = Rule.Warning(
        Harm.Access,
        "A logical copy dumps views, and so runs these SQL SECURITY INVOKER functions with all privileges: {functions}.",
        "Run ALTER FUNCTION name SQL SECURITY DEFINER for each."
    );

    /// <summary>Whether any view calls such a function or package.</summary>
    public static bool AreUsed(Session server) =>
        server.Dialect == Dialect.MariaDb && server.Column($"SELECT 1 FROM {Calls} LIMIT 1") is not [];

    /// <summary>What a dump would run. Its subjects are the users whose code that is, other than superusers.</summary>
    public static Finding[] CheckDump(Session server) =>
        server.Dialect == Dialect.MariaDb ? CheckDump(query => server.Rows(query)) : [];

    /// <inheritdoc cref="CheckDump(Session)"/>
    public static Finding[] CheckDump(Func<string, List<string[]>> query) =>
        query(InDump) is [_, ..] calls ? Check(calls, [.. query(Superusers).Select(row => row[0])]) : [];

    /// <summary>Each call has a function, its definer and that of the view.</summary>
    public static Finding[] Check(IEnumerable<string[]> calls, string[] superusers)
    {
        (string Function, string User)[] code =
        [
            .. from call in calls
            from account in call[1..].Except(superusers)
            select (call[0], account[..Math.Max(account.LastIndexOf('@'), 0)] is [_, ..] user ? user : account),
        ];
        return
        [
            .. from finding in CodeRunsAsSuperuser.IfAny(code.Select(one => one.Function).Distinct())
            select finding with
            {
                Subjects = [.. code.Select(one => one.User).Distinct()],
            },
        ];
    }
}

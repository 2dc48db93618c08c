using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>What would stop a logical copy, and so also a rollback that must copy everything.</summary>
internal sealed record LogicalLimits(List<string> Views, List<string> SystemTables, List<string> Labels, List<string> Json)
{
    private const int NoDefiner = 1449,
        DefinerMayNotExecute = 1370;

    // The comment is the error of a view that cannot be read.
    private const string BrokenViews = """
        SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
        WHERE table_type = 'VIEW' AND table_comment <> 'VIEW' AND table_schema <> 'sys'
        """;

    private const string AllViews =
        $"SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'VIEW' "
        + $"AND table_schema {Catalog.OfUsers}";

    // MySQL's own tables share one tablespace.
    private const string ForeignTables = $"""
        SELECT CONCAT(table_schema, '.', table_name) FROM ({Catalog.SystemTables}) t
        WHERE table_name <> 'sys_config'
            AND CAST(CONCAT(table_schema, '/', table_name) AS BINARY) IN (SELECT name FROM information_schema.innodb_tablespaces)
        """;

    private const string ForeignInMariaDb = $"""
        SELECT CONCAT(table_schema, '.', table_name) FROM ({Catalog.SystemTables}) t
        WHERE table_name NOT RLIKE '_priv$|_stats$|^time_zone|^(db|event|func|plugin|proc|roles_mapping|servers|sys_config)$'
        """;

    private const string WithJson = $"""
        SELECT DISTINCT table_schema, table_name FROM information_schema.columns
        WHERE data_type = 'json' AND table_schema {Catalog.OfUsers} AND (table_schema, table_name) IN ({Catalog.UserTables})
            {InvokerViews.Skip}
        """;

    /// <summary>Of JSON columns, it reads only the first rows.</summary>
    public static LogicalLimits Observe(ServerPair servers)
    {
        Session source = servers.Source;
        List<string> json =
            Options.ConvertJson.Text(servers.Hook) == "yes"
                ? []
                :
                [
                    .. source
                        .Rows(WithJson)
                        .Select(row => new TableCopy(source, source, row[0], row[1]).FindTypedJson(10_000))
                        .OfType<string>(),
                ];
        string foreign = source.Dialect.Choose(() => ForeignTables, () => ForeignInMariaDb);
        string skip = InvokerViews.AreUsed(source) ? InvokerViews.Skip : "";
        return new(FindBrokenViews(source, skip), source.Column(foreign), ColumnProbe.FindFourBytes(source), json);
    }

    /// <summary>Each limit with its objects and a remedy.</summary>
    public string[] Describe()
    {
        (string What, List<string> Objects, string Remedy)[] limits =
        [
            ("views whose tables, columns, functions or definers are missing", Views, "Drop or repair them"),
            ("your own tables in a system schema", SystemTables, "Move them with RENAME TABLE"),
            ("four-byte characters in labels or defaults", Labels, "Remove those characters"),
            ("JSON values such as dates and decimals", Json, "Set MYSQL_CONVERT_JSON to yes to convert them"),
        ];
        return
        [
            .. from limit in limits
            where limit.Objects.Count > 0
            select $"{limit.What}: {Names.List(limit.Objects)}. {limit.Remedy}.",
        ];
    }

    // Dropping a definer leaves the comment as it is, but stops the dump of a view that calls a function.
    private static List<string> FindBrokenViews(Session source, string skip) =>
        [
            .. source
                .Column($"{BrokenViews} {skip}")
                .Union(
                    from view in source.Rows($"{AllViews} {skip}")
                    where source.ErrorOf($"SHOW CREATE VIEW {Session.Identifier(view)}") is NoDefiner or DefinerMayNotExecute
                    select string.Join('.', view)
                ),
        ];
}

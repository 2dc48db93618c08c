using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Finds what would stop a logical copy, and so also a rollback that must copy everything.</summary>
internal static class LogicalLimits
{
    // The comment is the error of a view that cannot be read.
    private const string BrokenViews = """
        SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
        WHERE table_type = 'VIEW' AND table_comment <> 'VIEW' AND table_schema <> 'sys'
        """;

    private const string CallingViews = """
        SELECT DISTINCT table_schema, table_name
        FROM information_schema.view_routine_usage JOIN information_schema.tables USING (table_schema, table_name)
        WHERE table_comment = 'VIEW' AND table_schema <> 'sys'
        """;

    // MySQL's own tables share one tablespace.
    private const string ForeignTables = $"""
        SELECT CONCAT(table_schema, '.', table_name) FROM ({Catalog.SystemTables}) t
        WHERE table_name <> 'sys_config'
            AND CAST(CONCAT(table_schema, '/', table_name) AS BINARY) IN (SELECT name FROM information_schema.innodb_tablespaces)
        """;

    private const string WithJson = $"""
        SELECT DISTINCT table_schema, table_name FROM information_schema.columns
        WHERE data_type = 'json' AND (table_schema, table_name) IN ({Catalog.UserTables})
        """;

    /// <summary>Each with its objects and a remedy. Of JSON columns, it reads only the first rows.</summary>
    public static IEnumerable<string> Find(Session source, Hook hook)
    {
        List<string> json =
            hook["MYSQL_CONVERT_JSON"] == "yes"
                ? []
                :
                [
                    .. source
                        .Rows(WithJson)
                        .Select(row => new TableCopy(source, source, row[0], row[1]).FindTypedJson(10_000))
                        .OfType<string>(),
                ];
        (string What, List<string> Objects, string Remedy)[] limits =
        [
            ("views whose tables, columns, functions or definers are missing", FindBrokenViews(source), "Drop or repair them"),
            ("your own tables in a system schema", source.Column(ForeignTables), "Move them with RENAME TABLE"),
            ("four-byte characters in labels or defaults", ColumnProbe.FindFourBytes(source), "Remove those characters"),
            ("JSON values such as dates and decimals", json, "Set MYSQL_CONVERT_JSON to yes to convert them"),
        ];
        return from limit in limits
            where limit.Objects.Count > 0
            select $"{limit.What}: {Names.List(limit.Objects)}. {limit.Remedy}.";
    }

    // Dropping a definer leaves the comment as it is, but stops the dump of a view that calls a function.
    private static List<string> FindBrokenViews(Session source) =>
        [
            .. source
                .Column(BrokenViews)
                .Union(
                    from view in source.Rows(CallingViews)
                    where !source.TryExecute(MySqlErrorCode.NoSuchUser, $"SHOW CREATE VIEW {Session.Identifier(view)}")
                    select string.Join('.', view)
                ),
        ];
}

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>The catalog and dumps show a FLOAT's default with six digits, and every ALTER TABLE rounds it to those.</summary>
internal static class FloatDefaults
{
    private const string Columns = """
        SELECT table_schema, table_name, column_name FROM information_schema.columns
            JOIN information_schema.tables USING (table_schema, table_name)
        WHERE data_type = 'float' AND column_default <> '0' AND extra NOT LIKE '%GENERATED%'
            AND table_type <> 'VIEW'
        """;

    /// <summary>Returns the exact defaults of one table, given as schema and name, or of all.</summary>
    public static List<(string Schema, string Table, string Column, string Value)> Read(Session server, params string[] table)
    {
        string query = $"{Columns} AND {server.Dialect.HasConstantDefault}";
        query = table is [] ? $"{query} {InvokerViews.Skip}" : $"{query} AND table_schema = ? AND table_name = ?";
        return Evaluate(server, server.Rows(query, table), value => $"CAST(CAST({value} AS DOUBLE) AS CHAR)");
    }

    /// <summary>Selects a function of each column's default. A column is given as schema, table and name.</summary>
    public static List<(string Schema, string Table, string Column, string Value)> Evaluate(
        Session server,
        IEnumerable<string[]> columns,
        Func<string, string> format
    )
    {
        List<(string, string, string, string)> defaults = [];
        foreach (string[] row in columns)
        {
            string column = Session.Identifier(row[2]);
            // DEFAULT needs a row, also of an empty table. The LIMIT makes the server copy the column with its default.
            string value = server.ValueUnlessAltered(
                $"SELECT {format($"DEFAULT({column})")} FROM "
                    + $"(SELECT t.{column} FROM (SELECT 1) one LEFT JOIN {Session.Identifier(row[..2])} t ON FALSE LIMIT 1) d"
            );
            if (value != "")
                defaults.Add((row[0], row[1], row[2], value));
        }
        return defaults;
    }
}

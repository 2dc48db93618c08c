using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>
/// MySQL prints four-byte characters in labels and defaults as '?', so a dump changes them and the catalogs still look equal.
/// A temporary table with the same column has the exact values.
/// </summary>
internal static class ColumnProbe
{
    private const string Suspects = $"""
        SELECT table_schema, table_name, column_name, data_type, column_type, character_set_name FROM information_schema.columns
        WHERE (table_schema, table_name) IN ({Catalog.UserTables}) AND extra NOT LIKE '%GENERATED%'
            AND table_schema {Catalog.OfUsers} AND (INSTR(column_type, '?') OR INSTR(column_default, '?')) {InvokerViews.Skip}
        """;

    public static void AssertEqual(Server from, Session target)
    {
        using Session source = from.Open();
        if (source.Rows(Suspects).Find(column => !Read(source, column).SequenceEqual(Read(target, column))) is string[] changed)
            throw new HookException(
                $"A logical copy would change the labels or the default of {Session.Identifier(changed[..3])}. "
                    + "Remove its four-byte characters."
            );
    }

    public static List<string> FindFourBytes(Session server) =>
        [
            .. from column in server.Rows(Suspects)
            where
                column[5] != ""
                && Read(server, column, "CONVERT({0} USING utf8mb4)")
                    .Any(hex => Convert.FromHexString(hex).Any(part => part >= 0xF0))
            select string.Join('.', column[..3]),
        ];

    private static List<string> Read(Session server, string[] column, string value = "{0}")
    {
        (string probe, string name) = (Session.Identifier(column[0], "vmproxy probe"), Session.Identifier(column[2]));
        // Labels can have commas, so this may be too many.
        IEnumerable<int> labels = Enumerable.Range(0, column[3] is "enum" or "set" ? column[4].Split(',').Length : 0);
        string rows = string.Concat(labels.Select(index => column[3] == "set" ? $", (1 << {index})" : $", ({index + 1})"));
        return server.Column(
            $"""
            CREATE TEMPORARY TABLE {probe} SELECT {name} FROM {Session.Identifier(column[..2])} LIMIT 0;
            INSERT {probe} ({name}) VALUES (DEFAULT){rows};
            SELECT HEX({value.Replace("{0}", name)}) FROM {probe};
            DROP TEMPORARY TABLE {probe}
            """
        );
    }
}

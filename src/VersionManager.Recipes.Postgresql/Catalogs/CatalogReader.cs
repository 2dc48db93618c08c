using System.Data.Common;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>Describes the objects of one database with the sections of catalog-sections.sql that fit its server.</summary>
internal sealed partial class CatalogReader(Session session, int lowerMajor, bool isTarget, bool isStreamed)
{
    private static readonly Lazy<string[]> Pieces = new(() =>
        File.ReadAllText(Options.SqlFile("catalog-sections")).Split("\n-- # ")
    );

    private readonly List<string> _catalogs = session.Query(
        """
        SELECT oid::regclass::text FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND oid < 16384
        UNION ALL
        SELECT 'pg_proc.' || attname FROM pg_attribute WHERE attrelid = 'pg_proc'::regclass AND attname = 'prosqlbody'
        """,
        row => row.GetString(0)
    );

    private static IEnumerable<(string[] Catalogs, string Query)> Sections =>
        Pieces.Value.Skip(1).Select(piece => piece.Split('\n', 2)).Select(lines => (lines[0].Split(' '), lines[1]));

    /// <summary>Spells an identity alike for all versions, which have different keywords.</summary>
    public static string Normalize(string identity) => Spelling().Replace(identity, "${kept}");

    /// <summary>The catalogs that no section covers, if they have rows that may be a user's.</summary>
    public IEnumerable<string> UnknownCatalogs() =>
        _catalogs
            .Except(Sections.SelectMany(section => section.Catalogs))
            .Where(name =>
                session.Value<bool>($"SELECT EXISTS (SELECT FROM {name} t WHERE (to_json(t) ->> 'oid')::oid < 16384 IS NOT TRUE)")
            );

    public List<CatalogEntry> Read()
    {
        const string Identity = "(SELECT lower(left(original, 1)) FROM vmproxy_cutover.identities i WHERE i.relation = c.oid),";
        IEnumerable<string> queries = Sections
            .Where(section =>
                _catalogs.Contains(section.Catalogs[0]) && section.Query.Contains("SELECT", StringComparison.Ordinal)
            )
            .Select(section => Pieces.Value[0].Replace("/* section */", section.Query));
        string sql = File.ReadAllText(Options.SqlFile("catalog-entries"))
            .Replace("/* sections */", string.Join("UNION ALL\n", queries))
            .Replace("/* original identity */", isStreamed ? Identity : "");
        // The statistics of a new copy's catalogs are those of an empty database.
        session.Execute("SET enable_nestloop = off; SET work_mem = '64MB'; SET max_parallel_workers_per_gather = 0");
        return session.Query(sql, ReadEntry, lowerMajor, isTarget);
    }

    private static CatalogEntry ReadEntry(DbDataReader row)
    {
        string Raw(int column) => RawText.Encoding.GetString(row.GetFieldValue<byte[]>(column));
        return new($"{Raw(1)} {Normalize(Raw(2))}", Raw(3))
        {
            Address = row.GetString(0),
            Subject = Raw(4).Replace("\"", ""),
            IsBuiltIn = row.GetBoolean(5),
            Extension = (Raw(6), Raw(7)),
            Varies = row.GetBoolean(8),
            IsEdited = row.GetBoolean(9),
            Definition = row.GetString(10),
            Expression = Raw(11),
            Owner = Raw(12),
            Privileges = Raw(13),
            Comment = Raw(14),
            Repair = Raw(15),
            Properties = Raw(16),
            PropertyNames = row.GetString(17),
        };
    }

    // A quoted word, any other quoted name, or the schema of the type json, which some versions omit.
    [GeneratedRegex(
        """
            "(?<kept>[a-z_]+)"(?!")|(?<kept>(?:"[^"]*")+)|\bpg_catalog\.(?="?json\b)
            """
    )]
    private static partial Regex Spelling();
}

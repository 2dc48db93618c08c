using System.Data.Common;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>A row of list-tables.sql: a relation as one server's catalog describes it.</summary>
/// <param name="Oid">Its id on this server.</param>
/// <param name="File">The number of its file, which changes when the table is truncated or rewritten.</param>
/// <param name="Key">Identifies it on both servers.</param>
/// <param name="Name">For messages.</param>
internal sealed record Table(uint Oid, uint File, string Key, string Name)
{
    /// <summary>The relkind.</summary>
    public char Kind { get; init; } = 'r';

    /// <summary>False for sequences, TOAST tables, views without data, and the recipe's own tables.</summary>
    public bool IsCompared { get; init; } = true;

    public bool IsUnlogged { get; init; }

    /// <summary>Whether replication carries it. The others become equal only in the pause.</summary>
    public bool IsStreamed { get; init; } = true;

    public bool IsOfExtension { get; init; }

    /// <summary>A hash of the columns' names and types.</summary>
    public string Columns { get; init; } = "";

    /// <summary>A hash of the usable indexes' names, and of the names of its and their tablespaces.</summary>
    public string IndexNames { get; init; } = "";

    /// <summary>"OID:VERSION" for each usable index, separated by spaces. The version is that of its catalog row.</summary>
    public string Indexes { get; init; } = "";

    /// <summary>The columns that are not hashed.</summary>
    public string Omitted { get; init; } = "";

    /// <summary>The query for its digests, in the database's encoding.</summary>
    public byte[] Query { get; init; } = [];

    /// <summary>Whether the pause can copy it again.</summary>
    public bool IsRepairable => Kind == 'r' && Oid >= 16384;

    /// <summary>Whether it is one of the two catalogs of large objects.</summary>
    public bool IsLargeObjects => Oid < 16384;

    public static Table Read(DbDataReader row)
    {
        string Raw(int column) => RawText.Encoding.GetString(row.GetFieldValue<byte[]>(column));
        return new((uint)row.GetInt64(0), (uint)row.GetInt64(1), $"{Raw(4)}\0{Raw(5)}", RawText.Decode($"{Raw(4)}.{Raw(5)}"))
        {
            Kind = row.GetString(2)[0],
            IsCompared = row.GetBoolean(3),
            IsUnlogged = row.GetBoolean(6),
            IsStreamed = row.GetBoolean(7),
            IsOfExtension = row.GetBoolean(8),
            Columns = row.GetString(9),
            IndexNames = row.GetString(10),
            Indexes = row.GetString(11),
            Omitted = Session.Name(row, 12),
            Query = row.GetFieldValue<byte[]>(13),
        };
    }
}

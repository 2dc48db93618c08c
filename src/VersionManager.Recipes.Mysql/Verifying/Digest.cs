using System.Globalization;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Describes rows in any order. Unlike XOR, a sum notices a pair of equal rows, and can be subtracted.</summary>
internal readonly record struct Digest(long Rows, Int128 Sum, long Bytes)
{
    public static Digest Parse(string[] row) =>
        new(
            long.Parse(row[0], CultureInfo.InvariantCulture),
            Int128.Parse(row[1], CultureInfo.InvariantCulture),
            long.Parse(row[2], CultureInfo.InvariantCulture)
        );

    public Digest Without(Digest part) => new(Rows - part.Rows, Sum - part.Sum, Bytes - part.Bytes);

    /// <summary>Equal JSON documents can differ in size.</summary>
    public bool Matches(Digest other) => (Rows, Sum) == (other.Rows, other.Sum);
}

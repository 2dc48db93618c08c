using System.Text;
using VersionManager.Recipes.Mysql.Copying;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>A column, and the SQL that reads its values exactly.</summary>
/// <param name="Name">Quoted.</param>
/// <param name="Type">As in information_schema.columns.data_type.</param>
/// <param name="IsUnsigned">The binary log does not say.</param>
/// <param name="Charset">Empty unless it holds text.</param>
/// <param name="IsVirtual">Whether the server computes it for each query.</param>
internal sealed record Column(string Name, string Type, bool IsUnsigned = false, string Charset = "", bool IsVirtual = false)
{
    /// <summary>The type of the column that ends a row's period in a system-versioned table.</summary>
    public const string RowEnd = "row end";

    private static readonly string[] Secrets =
    [
        "pass",
        "pwd",
        "secret",
        "token",
        "hash",
        "key",
        "session",
        "pin",
        "otp",
        "card",
        "ssn",
    ];

    private bool IsNumber => Type is "tinyint" or "smallint" or "mediumint" or "int" or "bigint" or "decimal" or "year";

    private bool IsTime => Type is "date" or "datetime" or "timestamp";

    private bool IsShort => Type is "char" or "varchar" or "binary" or "varbinary";

    private bool IsLong => Type.EndsWith("blob", StringComparison.Ordinal) || Type.EndsWith("text", StringComparison.Ordinal);

    private bool IsGeometry =>
        Type is "geometry" or "point" or "linestring" or "polygon" or "geomcollection" or "geometrycollection"
        || Type.StartsWith("multi", StringComparison.Ordinal);

    /// <summary>Whether a range of its values is a range of an index.</summary>
    public bool IsOrdered() => IsNumber || IsTime || IsShort;

    /// <summary>Whether <see cref="Literal"/> can express its values.</summary>
    public bool CanLocate() => IsOrdered() || IsLong || Type == "enum";

    /// <summary>Arguments of CONCAT_WS that differ for any two values, and that stay below max_allowed_packet.</summary>
    public string Exact() =>
        Type switch
        {
            "float" or "double" => Text($"CAST({Name} AS DOUBLE)"),
            RowEnd => Text($"IF({Name} = /*M!110500 {Catalog.EndOf118} OR {Name} = */ {Catalog.EndOf1011}, 'now', {Name})"),
            "bit" => Text($"CAST({Name} AS UNSIGNED)"),
            "enum" or "set" => $"{Text($"CAST({Name} AS UNSIGNED)")}, {Counted}",
            _ when IsLong || IsGeometry || Type == "json" => $"IFNULL(SHA1({Name}), 'N')",
            _ => IsShort ? Counted : Text(Name),
        };

    /// <summary>An expression for messages: a time, a number or a key's short text, unless the name suggests a secret.</summary>
    public string Shown(bool isKey)
    {
        if (IsTime || Type == "time")
            return Text(Name, "NULL");
        if (Secrets.Any(word => Name.Contains(word, StringComparison.OrdinalIgnoreCase)))
            return "''";
        if (IsNumber || Type is "float" or "double")
            return Text(Type == "float" ? $"CAST({Name} AS DOUBLE)" : Name, "NULL");
        string text = $"CONVERT({Name} USING utf8mb4)";
        return isKey && Charset != ""
            ? $"IF(LENGTH({text}) < 16 AND {text} NOT RLIKE '[^-. 0-9A-Za-z_]', QUOTE({text}), '')"
            : "''";
    }

    /// <summary>An expression for about the bytes of a value, or null if those are few.</summary>
    public string? Size() =>
        Type == "json" ? $"IFNULL(JSON_STORAGE_SIZE({Name}), 0)"
        : IsShort || IsLong || IsGeometry ? $"IFNULL(LENGTH({Name}), 0)"
        : null;

    /// <summary>An expression for the argument of <see cref="Literal"/>, in hexadecimal.</summary>
    public string Hex() => $"HEX(CAST({Name}{(Type == "enum" ? " + 0" : "")} AS BINARY))";

    /// <summary>Takes a string's bytes, or the digits of any other value.</summary>
    public string Literal(byte[] value) =>
        IsNumber || Type == "enum" ? Encoding.ASCII.GetString(value)
        : IsTime ? $"'{Encoding.ASCII.GetString(value)}'"
        : $"_{(Charset == "" ? "binary" : Charset)} x'{Convert.ToHexString(value)}'";

    private string Counted => $"IFNULL(LENGTH({Name}), 'N'), CAST({Name} AS BINARY)";

    private static string Text(string value, string ofNull = "N") => $"IFNULL(CAST({value} AS BINARY), '{ofNull}')";
}

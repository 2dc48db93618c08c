using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Dumps;

/// <summary>What calls a role's function. foreign-code.sql prints these names.</summary>
internal enum CodeKind
{
    Check,
    Type,
    Generated,
    Index,
    Partition,
    Statistics,
}

/// <summary>A row of role-code.sql: code that a role which is no superuser has attached to a table or type.</summary>
/// <param name="Author">The role.</param>
/// <param name="Kind">What calls the code.</param>
/// <param name="Relation">The OID of the table or materialized view; 0 for what has no rows.</param>
/// <param name="Pattern">A table's name for pg_dump.</param>
/// <param name="Bytes">The table's size.</param>
/// <param name="RunsInDefinition">Whether restoring the definition, or planning a query, runs it.</param>
/// <param name="IsStreamed">Whether replication can carry the table.</param>
/// <param name="OwnerCanLoad">Whether the table's owner is no superuser, and can insert its rows.</param>
/// <param name="OwnerCanApply">Whether a subscriber of 16 or later applies the table's changes as such an owner.</param>
/// <param name="Database">The database's name.</param>
internal sealed record RoleCode(
    string Author,
    CodeKind Kind,
    long Relation,
    string? Pattern,
    long Bytes,
    bool RunsInDefinition,
    bool IsStreamed,
    bool OwnerCanLoad,
    bool OwnerCanApply,
    string Database = ""
)
{
    /// <summary>Whether writing a row runs it. A copy can suspend checks.</summary>
    public bool RunsForRows() => Relation != 0 && Kind is not (CodeKind.Check or CodeKind.Statistics);

    /// <summary>A psql whose first line of output is for <see cref="Parse"/>.</summary>
    public static Tool Query(Server source, Database database) =>
        source.Psql(database.Name).Set("schema", "pg_temp").Scripts("tables", "as-owner", "role-code");

    public static List<RoleCode> Observe(Server source, Database database) =>
        Parse(source.Examine(database.Name, Query(source, database)), database);

    public static List<RoleCode> Parse(string json, Database database) =>
        JsonSerializer
            .Deserialize(json, RoleCodeJson.Default.ListRoleCode)!
            .ConvertAll(code => code with { Database = database.Name });
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(List<RoleCode>))]
internal sealed partial class RoleCodeJson : JsonSerializerContext;

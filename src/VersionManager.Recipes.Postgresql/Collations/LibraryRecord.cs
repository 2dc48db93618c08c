using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Collations;

/// <summary>
/// The libraries with which a data directory last ran. PostgreSQL's own versions miss C.UTF-8, a changed locale file, and the
/// default collation before 15, and only a running server can read them.
/// </summary>
/// <param name="Versions">The version of each library, and the digest of each locale.</param>
/// <param name="Stamp">See <see cref="Libraries.Stamp"/>.</param>
/// <param name="Changed">The keys that have changed since the indexes were last repaired.</param>
/// <param name="Rebuilt">The large indexes that an interrupted repair has finished, as DATABASE/INDEX by OID.</param>
/// <param name="Opened">The databases that allow connections only for the repair.</param>
internal sealed record LibraryRecord(
    Dictionary<string, string> Versions,
    long Stamp,
    string[] Changed,
    string[] Rebuilt,
    long[] Opened
)
{
    public const string Name = "versionmanager-libraries.json";

    /// <summary>In <see cref="Changed"/>, this stands for libraries of which there is no record.</summary>
    public const string Unknown = "unrecorded libraries";

    // Other versions read this copy through the server.
    private const string Published = $"{Options.Sockets}/{Name}";

    /// <summary>Null if the text is not a record, which is treated like a missing one.</summary>
    public static LibraryRecord? Parse(string raw)
    {
        try
        {
            return raw == "" ? null : JsonSerializer.Deserialize(raw, LibraryJson.Default.LibraryRecord);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static LibraryRecord? Load(Options options) => Parse(Files.ReadOrEmpty(FileOf(options)));

    /// <summary>Null if the server's release has an earlier recipe, or its own start command.</summary>
    public static LibraryRecord? Of(Server server) => Parse(ReadFile(server, Published));

    /// <summary>A file of the server's guest, or an empty string.</summary>
    public static string ReadFile(Server server, string path) =>
        server.Value<string>("SELECT concat(pg_read_file($1, 0, 16000000, true))", path);

    /// <summary>A locale that is missing for a while keeps its digest.</summary>
    public LibraryRecord After(LibraryRecord now)
    {
        string[] changed = Differences(now);
        return new(
            now.Versions.UnionBy(Versions, entry => entry.Key).ToDictionary(),
            now.Stamp,
            [.. Changed.Union(changed)],
            changed is [] ? Rebuilt : [],
            Opened
        );
    }

    public string[] Differences(LibraryRecord other) =>
        [.. Versions.Keys.Where(key => other.Versions.GetValueOrDefault(key, Versions[key]) != Versions[key])];

    public LibraryRecord Save(Options options)
    {
        string json = JsonSerializer.Serialize(this, LibraryJson.Default.LibraryRecord);
        if (json != Files.ReadOrEmpty(FileOf(options)))
            Files.Replace(FileOf(options), json);
        Files.Replace(Published, json, isDurable: false);
        return this;
    }

    // In the data directory, it follows base backups and exchanges. An imported one outlives the guest, and stays as it is.
    private static string FileOf(Options options) =>
        Path.Join(options.StateFolders.Contains(options.Data) ? options.State : options.Data, Name);
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(LibraryRecord))]
internal sealed partial class LibraryJson : JsonSerializerContext;

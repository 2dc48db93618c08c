using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Pooling;

/// <summary>Who may log in to the server, and how. All names are raw text.</summary>
/// <param name="Roles">Those that may log in.</param>
/// <param name="Rules">The network rules of pg_hba.conf, in order.</param>
/// <param name="Settings">Some of the server's settings.</param>
internal sealed record PoolerFacts(PoolerRole[] Roles, HostRule[] Rules, Dictionary<string, string> Settings)
{
    /// <summary>The server's certificate file; empty without TLS.</summary>
    public string Certificate { get; init; } = "";

    public string Key { get; init; } = "";

    /// <summary>The databases to which not every role may connect.</summary>
    public RestrictedDatabase[]? Restricted { get; init; }

    /// <summary>The guest's only address besides loopback.</summary>
    public string? NodeAddress { get; init; }

    /// <summary>Whether the host accepts the server's clients, so that its own keep the node's address.</summary>
    public bool IsImported { get; init; }

    public static string Read(Session session) =>
        RawText.Encoding.GetString(session.Value<byte[]>(File.ReadAllText(Options.SqlFile("pooler-facts"))));

    /// <summary>Also reads the TLS files that the settings name.</summary>
    public static PoolerFacts Parse(string json, string? nodeAddress)
    {
        PoolerFacts facts = JsonSerializer.Deserialize(json, PoolerJson.Default.PoolerFacts)!;
        return facts with { Certificate = Read("ssl_cert_file"), Key = Read("ssl_key_file"), NodeAddress = nodeAddress };

        string Read(string setting) =>
            facts.Settings["ssl"] == "on"
                ? Files.ReadOrEmpty(RawText.Decode(Path.Combine(facts.Settings["data_directory"], facts.Settings[setting])))
                : "";
    }
}

/// <summary>A role, and its hashed password unless it has none or that has expired.</summary>
internal sealed record PoolerRole(string Name, string? Secret);

/// <summary>A database, and the roles that may connect to it.</summary>
internal sealed record RestrictedDatabase(string Name, string[] Users);

/// <summary>A line of pg_hba.conf.</summary>
/// <param name="Line">Its number.</param>
/// <param name="Type">Such as hostssl.</param>
/// <param name="Keywords">Those among its databases, except "replication".</param>
/// <param name="Databases">The existing databases that it names.</param>
/// <param name="Users">The roles that it matches; null for all.</param>
/// <param name="Address">An IP address, a keyword or a host name.</param>
/// <param name="Netmask">Null unless it has an IP address.</param>
/// <param name="Method">The authentication method.</param>
/// <param name="HasOptions">Whether it has options, such as clientcert.</param>
/// <param name="IsValid">If not, the server keeps the rules that it has.</param>
internal sealed record HostRule(
    int Line,
    string? Type,
    string[] Keywords,
    string[] Databases,
    string[]? Users,
    string? Address,
    string? Netmask,
    string? Method,
    bool HasOptions = false,
    bool IsValid = true
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata
)]
[JsonSerializable(typeof(PoolerFacts))]
internal sealed partial class PoolerJson : JsonSerializerContext;

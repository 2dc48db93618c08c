using System.Globalization;
using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Control;

/// <summary>A server's part in its cluster.</summary>
public enum ClusterRole
{
    /// <summary>It takes the writes.</summary>
    Primary,

    /// <summary>It follows a primary.</summary>
    Replica,

    /// <summary>Its cluster decides which members take writes.</summary>
    Peer,
}

/// <summary>The recipe that has imported a server.</summary>
public enum ServerKind
{
    /// <summary>PostgreSQL.</summary>
    Postgresql,

    /// <summary>MySQL or MariaDB.</summary>
    Mysql,

    /// <summary>Redis or Valkey.</summary>
    Redis,

    /// <summary>etcd.</summary>
    Etcd,

    /// <summary>Any program that <c>Invoke-ServiceUpgrade</c> runs.</summary>
    Service,
}

// These fields are sent and stored in Variables, which is all that a daemon of 0.6.0 passes to a recipe, and all that earlier
// import records have. So the names must not change. What only one recipe reads is in a type of that recipe.
public sealed partial record HostPlan
{
    /// <summary>The value of <see cref="Log"/> for the journal of the imported unit.</summary>
    public const string Journal = "journal";

    /// <summary>Of an import, the server's part.</summary>
    [JsonIgnore]
    public ClusterRole? ImportRole
    {
        get => GetRole("IMPORT_ROLE");
        init => Variables = Set("IMPORT_ROLE", value?.ToString().ToLowerInvariant());
    }

    /// <summary>Of an export, likewise.</summary>
    [JsonIgnore]
    public ClusterRole? ExportRole
    {
        get => GetRole("EXPORT_ROLE");
        init => Variables = Set("EXPORT_ROLE", value?.ToString().ToLowerInvariant());
    }

    /// <summary>Servers with the same id get one clustered release.</summary>
    [JsonIgnore]
    public string? ClusterId
    {
        get => Get("IMPORT_SYSTEM");
        init => Variables = Set("IMPORT_SYSTEM", value);
    }

    /// <summary>What the other members must have in common with this one, in the recipe's own format.</summary>
    [JsonIgnore]
    public string? SharedSettings
    {
        get => Get("IMPORT_SHARED");
        init => Variables = Set("IMPORT_SHARED", value);
    }

    /// <summary>In the request for a member, the <see cref="SharedSettings"/> of its primary.</summary>
    [JsonIgnore]
    public string? PrimarySettings
    {
        get => Get("IMPORT_PRIMARY");
        init => Variables = Set("IMPORT_PRIMARY", value);
    }

    /// <summary>The number of members besides the primary; null for a single server, and until they are known.</summary>
    [JsonIgnore]
    public int? Replicas
    {
        get => GetNumber("IMPORT_REPLICAS");
        init => Variables = Set("IMPORT_REPLICAS", value?.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Why an import must not run with this plan, although it may with a later one for the whole cluster.</summary>
    [JsonIgnore]
    public string? Refusal
    {
        get => Get("IMPORT_REFUSAL");
        init => Variables = Set("IMPORT_REFUSAL", value);
    }

    /// <summary>The folders that an import creates for the service.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> NewFolders
    {
        get => Get("IMPORT_TABLESPACE_FOLDERS")?.Split(':') ?? [];
        init => Variables = Set("IMPORT_TABLESPACE_FOLDERS", string.Join(':', value ?? []));
    }

    /// <summary>Whether an export ends an upgrade. Its release then has the host's configuration, which still applies.</summary>
    [JsonIgnore]
    public bool IsInPlace
    {
        get => Get("EXPORT_IN_PLACE") is not null;
        init => Variables = Set("EXPORT_IN_PLACE", value ? "1" : null);
    }

    /// <summary>Whether the clients of Unix sockets wait during an export.</summary>
    [JsonIgnore]
    public bool HoldsSockets
    {
        get => Get("EXPORT_SOCKET_HOLD") == "hidden";
        init => Variables = Set("EXPORT_SOCKET_HOLD", value ? "hidden" : null);
    }

    /// <summary>In an import by replication, the host's server moves to this port; null for a restart.</summary>
    [JsonIgnore]
    public int? ImportSparePort
    {
        get => GetNumber("IMPORT_SPARE_PORT");
        init => Variables = Set("IMPORT_SPARE_PORT", value?.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Of an export by replication, the port of the host's server until the pause; null for a restart.</summary>
    [JsonIgnore]
    public int? ExportSparePort
    {
        get => GetNumber("EXPORT_SPARE_PORT");
        init => Variables = Set("EXPORT_SPARE_PORT", value?.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>How long the restart in an import or export is expected to take, if that grows with the data.</summary>
    [JsonIgnore]
    public int? RestartSeconds
    {
        get => GetNumber("IMPORT_RESTART_SECONDS");
        init => Variables = Set("IMPORT_RESTART_SECONDS", value?.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Why that restart is needed, to follow "because".</summary>
    [JsonIgnore]
    public string? RestartReason
    {
        get => Get("IMPORT_RESTART_REASON");
        init => Variables = Set("IMPORT_RESTART_REASON", value);
    }

    /// <summary>The data folder after an export.</summary>
    [JsonIgnore]
    public string? ExportedData
    {
        get => Get("EXPORTED_DATA");
        init => Variables = Set("EXPORTED_DATA", value);
    }

    /// <summary>The folder in which an export leaves the imported version's data.</summary>
    [JsonIgnore]
    public string? OldData
    {
        get => Get("EXPORT_OLD_DATA");
        init => Variables = Set("EXPORT_OLD_DATA", value);
    }

    /// <summary>What is left for the operator after an export.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Advice
    {
        get => Get("EXPORT_ADVICE")?.Split('\n') ?? [];
        init => Variables = Set("EXPORT_ADVICE", string.Join('\n', value ?? []));
    }

    /// <summary>Whether this is an import of <see cref="ServerKind.Service"/>.</summary>
    [JsonIgnore]
    public bool IsService
    {
        get => Get("ORIGIN_SERVICE") is not null;
        init => Variables = Set("ORIGIN_SERVICE", value ? "1" : null);
    }

    /// <summary>The first data folder of the imported service; null without a recipe.</summary>
    [JsonIgnore]
    public string? ImportedData
    {
        get => Get("IMPORTED_DATA") ?? Get("ORIGIN_DATA");
        init => Variables = Set("ORIGIN_DATA", value);
    }

    /// <summary>The imported server's log file, or <see cref="Journal"/>. The node copies its guests' output there.</summary>
    [JsonIgnore]
    public string? Log
    {
        get => Get("ORIGIN_LOG");
        init => Variables = Set("ORIGIN_LOG", value);
    }

    /// <summary>The account that must own that file, unless <see cref="IsLogOfUnit"/>.</summary>
    [JsonIgnore]
    public string? LogUser
    {
        get => Get("ORIGIN_LOG_USER");
        init => Variables = Set("ORIGIN_LOG_USER", value);
    }

    /// <summary>Whether the unit names that file.</summary>
    [JsonIgnore]
    public bool IsLogOfUnit
    {
        get => Get("ORIGIN_LOG_OF_UNIT") is not null;
        init => Variables = Set("ORIGIN_LOG_OF_UNIT", value ? "1" : null);
    }

    /// <summary>Its configuration files, as far as its recipe names them. The main one is first.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> ImportedFiles =>
        [.. new[] { Get("IMPORTED_CONFIG"), Get("ORIGIN_CONFIG"), Get("ORIGIN_ACL") }.OfType<string>()];

    /// <summary>The names of its environment variables that its recipe has made settings.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> ImportedVariables => Get("IMPORTED_VARIABLES")?.Split(' ') ?? [];

    /// <summary>The recipe that has made an import's plan; null for none.</summary>
    [JsonIgnore]
    public ServerKind? Recipe
    {
        get
        {
            if (IsService)
                return ServerKind.Service;
            if (Get("IMPORTED_DATA") is not null)
                return ServerKind.Postgresql;
            if (Get("ORIGIN_DATA") is null)
                return null;
            if (State is ["/var/lib/etcd-cluster"])
                return ServerKind.Etcd;
            return Get("ORIGIN_PROGRAMS") is null ? ServerKind.Redis : ServerKind.Mysql;
        }
    }

    /// <summary>In a handover by replication, the folder of the next server while it does not have the data path.</summary>
    public static string IncomingFolder(string data) => $"{data}.incoming";

    /// <summary>Likewise, that of the previous server.</summary>
    public static string ReplacedFolder(string data) => $"{data}.replaced";

    private int? GetNumber(string name) => int.TryParse(Get(name), CultureInfo.InvariantCulture, out int number) ? number : null;

    private string? Get(string name) => Variables?.GetValueOrDefault(name) is [_, ..] value ? value : null;

    private ClusterRole? GetRole(string name) => Enum.TryParse(Get(name), ignoreCase: true, out ClusterRole role) ? role : null;

    // A field cannot be cleared. The generated JSON reader can assign its default even to an ignored one.
    private IReadOnlyDictionary<string, string>? Set(string name, string? value) =>
        string.IsNullOrEmpty(value)
            ? Variables
            : new Dictionary<string, string>(Variables?.ToDictionary() ?? []) { [name] = value };
}

using System.Globalization;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A version's data directory. The recipe's files are in a hidden subfolder, which InnoDB does not scan.</summary>
internal sealed class StateFolder(string data)
{
    /// <summary>A field of <see cref="Login"/> that recipes before 0.6.0 lack.</summary>
    public const string TakesOverFiles = "takesOverFiles";

    public string Data => data;

    /// <summary>The series in which MariaDB's data began. mariadb-backup copies only such names in a schema's folder.</summary>
    public string Origin => Path.Join(data, "mysql/vmproxy-origin.opt");

    /// <summary>Copies of the same data have the same text here. GTIDs cannot tell, because data can predate them.</summary>
    public string Lineage => Path.Join(data, "vmproxy-lineage");

    /// <summary>Exists in a new copy that can still be replaced by the previous data.</summary>
    public string Unverified => Path.Join(data, "vmproxy-unverified");

    /// <summary>The hook's variables that lead to the older version, while that may replicate from this one.</summary>
    public string Follower => this["follower"];

    /// <summary>The supervising process listens here, so that a newer version's hooks reach it too.</summary>
    public string Control => this["control"];

    /// <summary>The version's <see cref="Role"/>. The file exists exactly while the version is inactive.</summary>
    public string Fence => this["fence"];

    public string Login => this["login"];

    public bool HasOldRecipe => File.Exists(Login) && !Load(Login).ContainsKey(TakesOverFiles);

    /// <summary>The options that the server's configuration states.</summary>
    public string Stated => this["options"];

    /// <summary>The options that keep logs outside the data directory. It exists only if there have been any.</summary>
    public string Logs => this["logs"];

    /// <summary>The global variables that the running server started with.</summary>
    public string Started => this["started"];

    /// <summary>Exists while the running server lacks an option that it needs to follow the other version.</summary>
    public string RestartDue => this["restart"];

    public string Progress => this["progress"];

    public string this[string name] => Path.Join(data, ".vmproxy", name);

    public static Dictionary<string, string> Load(string file) =>
        JsonNode.Parse(File.ReadAllText(file))!.AsObject().ToDictionary(pair => pair.Key, pair => (string)pair.Value!);

    public static void Save(string file, IReadOnlyDictionary<string, string> values) =>
        Files.Replace(
            file,
            new JsonObject(values.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))).ToJsonString()
        );

    public Server ServerAt(string name, string address)
    {
        if (!File.Exists(Login))
            throw new HookException($"{name} has not been started by the mysql recipe, or has another user than this release.");
        Dictionary<string, string> login = Load(Login);
        return new(name, address, uint.Parse(login["port"], CultureInfo.InvariantCulture), login["password"]);
    }

    /// <summary>Runs a command in this version's supervising process.</summary>
    public void Send(string command, Hook hook)
    {
        if (!ControlSocket.TrySend(command, hook, Control))
            throw new HookException("The server is not running. The release must start it with recipe/start.sh.");
    }
}

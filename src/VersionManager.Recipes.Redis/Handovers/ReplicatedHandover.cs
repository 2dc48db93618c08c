using System.Globalization;
using System.Net.Sockets;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>What an import and an export by replication have in common.</summary>
/// <param name="hook">The phase.</param>
/// <param name="kind">The prefix of the plan's variables: IMPORT or EXPORT.</param>
internal abstract class ReplicatedHandover(Hook hook, string kind) : IReplicatedHandover
{
    private static readonly string[] Remembered = ["bind", "dbfilename", "appenddirname", "appendfilename"];

    public string Data => hook.Require($"{kind}_REPLICA_DATA");

    protected Hook Hook => hook;

    protected string? Fingerprint => hook[$"{kind}_REPLICA_HASH"];

    /// <summary>The plan's variables for the later phases.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Describe(string kind, ServerFacts server, string data) =>
        [
            new($"{kind}_REPLICA_DATA", data),
            new($"{kind}_REPLICA_HASH", server.Fingerprint),
            .. Remembered.Select(name => KeyValuePair.Create(VariableOf(kind, name), RawText.Decode(server[name]))),
        ];

    public virtual void PrepareReplica() { }

    public abstract void Replicate();

    public abstract void HandOver();

    public abstract void Retire();

    /// <summary>Keeps a snapshot or a log that the server with the clients lacks, because the operator has made that.</summary>
    public void Discard(string folder, bool isNext)
    {
        (string snapshot, string logs, string log) = (Setting("dbfilename"), Setting("appenddirname"), Setting("appendfilename"));
        var state = new StateFolder(folder);
        if (isNext || HostFiles.Exists(state.Transient) || HostFiles.Exists(Path.Join(Data, snapshot)))
            HostFiles.Delete(state[snapshot]);
        if (isNext || HostFiles.Exists(Path.Join(Data, logs, $"{log}.manifest")))
        {
            string[] patterns =
            [
                $"{log}.*.base.rdb",
                $"{log}.*.base.aof",
                $"{log}.*.incr.aof",
                $"{log}.manifest",
                $"temp-{log}.*",
            ];
            HostFiles.Delete(patterns.SelectMany(pattern => HostFiles.Entries(state[logs], pattern)));
            HostFiles.DeleteIfEmpty(state[logs]);
        }
        HostFiles.Delete([
            .. Service.RecipeFiles.Select(name => state[name]),
            state.Transient,
            .. HostFiles.Entries(folder, "temp-*.rdb"),
            .. HostFiles.Entries(folder, "temp-rewriteaof-*.aof"),
        ]);
    }

    /// <summary>Any process can take the spare port, and must get no password.</summary>
    protected static bool IsListening(string? unit, int port) =>
        ServerSearch.Observe(null, $"{port}").Process is { } process && process.Unit == unit;

    /// <summary>The previous server's value when the plan was made.</summary>
    protected string Setting(string name) => hook[VariableOf(kind, name)] ?? "";

    /// <summary>Reaches the server of the guest in its own network, where no pause holds a connection.</summary>
    protected HostClient InGuest(HostClient client)
    {
        int guest = int.Parse(hook.Require("VM_GUEST_PID"), CultureInfo.InvariantCulture);
        return client with
        {
            Address = Binding.Loopback,
            CreateSocket = () => HostProcess.CreateSocket(guest, AddressFamily.InterNetwork),
        };
    }

    private static string VariableOf(string kind, string name) => $"{kind}_REPLICA_{name.ToUpperInvariant()}";
}

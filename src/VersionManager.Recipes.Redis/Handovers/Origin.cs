using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>What an import stores about one server. Hosts keep these variables, so their names and formats are fixed.</summary>
internal sealed record Origin(
    string User,
    string Program,
    string Config,
    string? Unit,
    string Data,
    int Port,
    string? Socket,
    string? Acl,
    string Address,
    bool IsGuarded,
    bool IsVolatile,
    string? Hash,
    string? Place,
    string? Carried,
    string? SentinelUnit,
    string? SentinelConfig,
    bool IsSentinelWide
)
{
    /// <summary>Tells a further server's files and variables from those of the first.</summary>
    public static string Suffix(char separator, int index) => index == 0 ? "" : $"{separator}{index}";

    public static List<Origin> ReadAll(Hook hook)
    {
        List<Origin> all = [];
        while (Get("PORT") is string port)
            all.Add(
                new(
                    Need("ACCOUNT"),
                    Need("PROGRAM"),
                    Need("CONFIG"),
                    Get("UNIT") ?? hook["VM_ORIGIN_UNIT"],
                    Need("DATA"),
                    (int)Words.Number(port),
                    Get("SOCKET"),
                    Get("ACL"),
                    Get("ADDRESS") ?? Binding.Loopback,
                    Get("GUARDED") is not null,
                    Get("VOLATILE") is not null,
                    Get("HASH"),
                    Get("PLACE"),
                    Get("CARRIED"),
                    Get("SENTINEL_UNIT"),
                    Get("SENTINEL_CONFIG"),
                    Get("SENTINEL_WIDE") is not null
                )
            );
        return all;

        string? Get(string name) => hook[NameOf(name, all.Count)];

        string Need(string name) => hook.Require(NameOf(name, all.Count));
    }

    public void AddTo(Dictionary<string, string> variables, int index)
    {
        Add(("ACCOUNT", User), ("PROGRAM", Program), ("CONFIG", Config), ("UNIT", Unit), ("DATA", Data), ("PORT", $"{Port}"));
        Add(("SOCKET", Socket), ("ACL", Acl), ("ADDRESS", Address), ("HASH", Hash), ("PLACE", Place), ("CARRIED", Carried));
        Add(("GUARDED", Yes(IsGuarded)), ("VOLATILE", Yes(IsVolatile)));
        if (SentinelUnit is not null)
            Add(("SENTINEL_UNIT", SentinelUnit), ("SENTINEL_CONFIG", SentinelConfig), ("SENTINEL_WIDE", Yes(IsSentinelWide)));

        static string Yes(bool isSet) => isSet ? "yes" : "";

        void Add(params (string Name, string? Value)[] pairs) =>
            Array.ForEach(pairs, pair => variables[NameOf(pair.Name, index)] = pair.Value ?? "");
    }

    public Service FindService() => new(Account.Find(User), Program, Config, Data, Socket, Unit);

    /// <summary>Keeps the host's server from starting if it has no unit.</summary>
    public IEnumerable<Step> Guard() =>
        IsGuarded
            ?
            [
                FindService()
                    .Edit(
                        Config,
                        "a line that keeps the host's server from starting",
                        text => ConfigEdits.WithGuard(text, true),
                        text => ConfigEdits.WithGuard(text, false)
                    ),
            ]
            : [];

    private static string NameOf(string name, int index) => $"ORIGIN_{name}{Suffix('_', index)}";
}

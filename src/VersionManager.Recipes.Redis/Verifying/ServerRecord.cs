using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>A server's users, functions, settings and counters at one moment. Each entry is named KIND:NAME.</summary>
internal sealed record ServerRecord(Dictionary<string, string> Entries)
{
    public const string User = "user:",
        Library = "library:",
        Setting = "setting:",
        Calls = "calls:",
        Counter = "counter:";

    public bool IsPrimary => this["role"] == "master";

    public bool IsAttached => this["role"] == "attached";

    /// <summary>The keys that the server has removed by itself.</summary>
    public long RemovedKeys => Words.Number(this[$"{Counter}keys"]);

    public long RemovedFields => Words.Number(this[$"{Counter}fields"]);

    /// <summary>Empty if absent.</summary>
    public string this[string name] => Entries.GetValueOrDefault(name, "");

    /// <param name="server">Its session.</param>
    /// <param name="version">Of its release.</param>
    /// <param name="includesData">Whether to read the functions, and count the write commands.</param>
    public static ServerRecord Observe(Server server, string version, bool includesData = true)
    {
        Info info = server.Refresh();
        Dictionary<string, string> entries = new()
        {
            ["version"] = version,
            ["run"] = info["run_id"],
            ["role"] = server.IsAttached ? "attached" : info["role"],
            [$"{Counter}keys"] = $"{info.Number("expired_keys") + info.Number("evicted_keys")}",
            [$"{Counter}fields"] = $"{info.Number("expired_subkeys") + info.Number("expired_fields")}",
        };
        foreach ((string name, string rules) in server.Users())
            entries[User + name] = rules;
        foreach ((string name, string value) in server.Settings())
            entries[Setting + name] = value;
        if (!includesData)
            return new(entries);
        // The hash that stands for long code is not raw text until it is quoted.
        foreach ((string name, string? code) in Keyspace.Libraries(server) ?? [])
            entries[Library + name] = Words.Quote(code ?? "");
        var statistics = new Info(server.Call("INFO", "commandstats")[0]);
        foreach (string command in server.Call("ACL", "CAT", "write").Concat(["acl|setuser", "acl|deluser"]))
        {
            if (statistics.SuccessfulCalls(command) is > 0 and long calls)
                entries[Calls + command] = $"{calls}";
        }
        return new(entries);
    }

    public Dictionary<string, string> OfKind(string kind) =>
        Entries
            .Where(entry => entry.Key.StartsWith(kind, StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[kind.Length..], entry => entry.Value);

    public bool IsSameRun(ServerRecord earlier) => this["run"] == earlier["run"];

    /// <summary>Empty after a restart, which undoes whatever was not saved.</summary>
    public IEnumerable<string> ChangedSince(ServerRecord earlier, string kind) =>
        OfKind(kind)
            .Keys.Union(earlier.OfKind(kind).Keys)
            .Where(name => IsSameRun(earlier) && this[kind + name] != earlier[kind + name]);

    /// <summary>The commands whose effects <see cref="ChangedSince"/> misses. A replica's come from its primary.</summary>
    public string[] WritesSince(ServerRecord earlier) =>
        [
            .. from calls in OfKind(Calls)
            where IsPrimary && earlier.IsPrimary
            where
                !IsSameRun(earlier)
                || (calls.Value != earlier[Calls + calls.Key] && calls.Key.Split('|')[0] is not ("acl" or "function"))
            select calls.Key.Replace('|', ' ').ToUpperInvariant(),
        ];

    public ServerRecord WithCountersOf(ServerRecord later)
    {
        return new(Entries.Where(entry => !Counts(entry)).Concat(later.Entries.Where(Counts)).ToDictionary());

        static bool Counts(KeyValuePair<string, string> entry) => $"{entry.Key.Split(':')[0]}:" is Calls or Counter;
    }
}

using System.Text.RegularExpressions;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>The settings of both servers, and which of the source's the target gets.</summary>
/// <param name="Before">The source's.</param>
/// <param name="After">The target's.</param>
/// <param name="IsUpgrade">Whether the target is the newer release.</param>
/// <param name="IsSupervised">Whether the target can keep copied settings through a restart.</param>
/// <param name="IsCluster">Whether the newer release uses Cluster.</param>
internal sealed partial record SettingsFacts(
    ServerSettings Before,
    ServerSettings After,
    bool IsUpgrade,
    bool IsSupervised,
    bool IsCluster
)
{
    /// <summary>The source's settings that are compared.</summary>
    public IEnumerable<string> Names => Compared(Before.Values.Keys);

    private bool HasSocket => Before.Values.GetValueOrDefault("unixsocket", "") != "";

    public static SettingsFacts Observe(ServerPair servers) =>
        new(
            ServerSettings.Observe(servers.Source),
            ServerSettings.Observe(servers.Target),
            servers.Target.IsOwn,
            servers.Target.State.IsSupervised,
            servers.Options.IsCluster
        );

    /// <summary>Those that differ between Redis 6.2, 7, 8 and Valkey.</summary>
    [GeneratedRegex(
        "^(lazyfree-lazy-.*|replica-lazy-flush|repl-backlog-size|hide-user-data-from-log|repl-diskless-sync"
            + "|acl-pubsub-default|sanitize-dump-payload)$"
    )]
    public static partial Regex ChangedDefaults();

    /// <summary>What the target will have after the copy.</summary>
    public string Result(string name) => (IsCarried(name) ? Before : After).Values[name];

    /// <summary>Whether the target gets the source's value of a setting that both have.</summary>
    public bool IsCarried(string name)
    {
        // The newer release asks for a value, rather than repeating the line of the older one.
        bool isRequested =
            IsUpgrade && After.Stated.TryGetValue(name, out string? text) && text != Before.Stated.GetValueOrDefault(name);
        // After a restart, an unsupervised target would read the kind of file that it no longer writes.
        if (Fixed().IsMatch(name) || isRequested || (name == "appendonly" && !IsSupervised))
            return false;
        // The source may have no snapshots only because it has an append-only file.
        if (name == "save" && Before.Values["save"] == "" && Before.Values["appendonly"] == "yes" && Result("appendonly") == "no")
            return false;
        if (Before.WasChanged(name))
            return true;
        // Going back undoes what the newer release states.
        if (!IsUpgrade && Before.Stated.ContainsKey(name))
            return false;
        // The target may have been changed at run time while it was active.
        if (After.WasChanged(name))
            return true;
        // The recipe's defaults are the most durable values.
        if ((name, After.Values[name]) is ("appendonly", "yes") or ("appendfsync", "always"))
            return false;
        // A source without a supervising process does not tell what its release states.
        return Before.Initial.Count > 0 ? Before.Stated.ContainsKey(name) : !ChangedDefaults().IsMatch(name);
    }

    /// <summary>
    /// Of the settings that were changed in the target while it was not active, those to undo. An operator may change both
    /// versions, renew a certificate, or adapt a stale version's limits to the data that it is to take.
    /// </summary>
    public IEnumerable<string> Unwanted(IEnumerable<string> changed, bool isCopy) =>
        from name in Compared(changed.Where(After.Values.ContainsKey))
        where !(Before.Values.GetValueOrDefault(name) == After.Values[name] && Before.WasChanged(name))
        where name.Split('-') is not (["tls", .., "file"] or ["tls", .., "pass"])
        where isCopy || name is not ("maxmemory" or "proto-max-bulk-len" or "client-query-buffer-limit") || IsCarried(name)
        select name;

    /// <summary>appendonly comes before save.</summary>
    public IEnumerable<string> Compared(IEnumerable<string> names) =>
        names
            .Where(name => !SettingNames.Ignored().IsMatch(name) && !(name == "databases" && IsCluster))
            .Where(name => HasSocket || name is not ("unixsocketperm" or "unixsocketgroup"))
            .Order(StringComparer.Ordinal);

    // Those that a running server cannot change, that name the release's files, or that decide who can connect.
    [GeneratedRegex(
        "^(always-show-logo|.*-cpulist|append(dir|file)name|cluster-(config-file|port|databases|slot-stats-enabled)"
            + "|databases|dbfilename|disable-thp|enable-.*-command|enable-protected-configs|hash-seed|io-threads.*|.*mptcp"
            + "|rdbchecksum|rdma-.*|set-proc-title|socket-mark-id|syslog-.*|tcp-backlog|tls-.*|protected-mode|unixsocket.+)$"
    )]
    private static partial Regex Fixed();
}

/// <summary>A server's settings: now, at its start, in its release, and from another version.</summary>
internal sealed record ServerSettings(
    Dictionary<string, string> Values,
    Dictionary<string, string> Initial,
    Dictionary<string, string> Stated,
    Dictionary<string, string> Carried
)
{
    public static ServerSettings Observe(Server server) =>
        new(
            server.Settings(),
            StateFolder.ReadSettings(server.State.Initial),
            server.IsOwn ? server.Options.Config.Stated() : StateFolder.ReadPairs(server.State.Stated),
            StateFolder.ReadSettings(server.State.Carried)
        );

    public bool WasChanged(string name) =>
        Carried.ContainsKey(name) || Initial.GetValueOrDefault(name, Values[name]) != Values[name];

    /// <summary>Whether it has the value now, and after a restart.</summary>
    public bool Keeps(string name, string value) =>
        Values[name] == value && (Carried.GetValueOrDefault(name) ?? Initial.GetValueOrDefault(name, value)) == value;
}

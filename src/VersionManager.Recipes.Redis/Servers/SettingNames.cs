using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>Classes of the names that CONFIG GET returns.</summary>
internal static partial class SettingNames
{
    /// <summary>Aliases, and what the recipe sets. The password is compared as an ACL rule.</summary>
    [GeneratedRegex(
        "slave|ziplist|_|^(lua-time-limit|commandlog-(execution-slower-than|slow-execution-max-len)|dir|bind|port|aclfile"
            + "|pidfile|logfile|unixsocket|daemonize|supervised|requirepass|primary(auth|user)|replicaof|syslog-ident"
            + "|cluster-enabled)$"
    )]
    public static partial Regex Ignored();

    /// <summary>Those that affect access or durability.</summary>
    [GeneratedRegex("^(tls-|acl|append|aof-|enable-|min-replicas|unixsocket|shutdown-)|auth|pass|fsync")]
    public static partial Regex Protective();
}

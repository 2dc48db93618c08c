using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>The variables that configure the recipe.</summary>
internal static class Variables
{
    public static readonly Option Bin = new(
        "REDIS_BIN",
        null,
        "the folder with `redis-server` or `valkey-server`, if not in `PATH`"
    );
    public static readonly Option BindMode = new(
        "REDIS_BIND",
        "auto",
        "`exact` lets a switch close the server to other hosts with [`bind`](#who-can-connect)",
        "auto",
        "exact"
    );
    public static readonly Option Config = new(
        "REDIS_CONFIG",
        null,
        "the configuration file, if not `redis.conf` or `valkey.conf`"
    );
    public static readonly Option Copy = new(
        "REDIS_COPY",
        "auto",
        "`logical` chooses that [copy method](#copy-methods), and rules out replication in an import or export",
        "auto",
        "logical"
    );
    public static readonly Option Port = new(
        "REDIS_PORT",
        null,
        "replaces `port` in that file, or 6379; give the same one to `-Port`"
    );
    public static readonly Option SecretConfig = new(
        "REDIS_SECRET_CONFIG",
        null,
        "directives that are read before that file, such as `user` lines"
    );
    public static readonly Option SentinelConfig = new("REDIS_SENTINEL_CONFIG", null, "secret lines of `sentinel.conf`");
    public static readonly Option Socket = new(
        "REDIS_SOCKET",
        null,
        "a Unix socket to listen on; publish it with a [`Socket` grant](../reference/host-folders.md#sockets)"
    );
    public static readonly Option User = new("REDIS_USER", "default", "the hooks' ACL user, which needs all permissions");
    public static readonly Option Password = new("REDIS_PASSWORD", null, "that user's password, if not `requirepass`");
    public static readonly Option OtherPassword = new(
        "REDIS_PREDECESSOR_PASSWORD",
        null,
        "the older version's password, if it differs"
    );
    public static readonly Option OtherPort = new("REDIS_PREDECESSOR_PORT", null, "the older version's port, if it differs");
    public static readonly Option Verify = new(
        "REDIS_VERIFY",
        "on",
        "`off` compares only the number of keys without an expiry time",
        "on",
        "off"
    );
    public static readonly Option VerifyRate = new(
        "REDIS_VERIFY_RATE_MB",
        null,
        "limits the megabytes per second that the pass over all keys reads"
    );

    public static string? Raw(this Option option, Hook hook) => option.Text(hook) is string value ? RawText.From(value) : null;
}

using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Configuration;

/// <summary>The recipe's own variables, and those of etcd whose defaults it changes.</summary>
internal static class Variable
{
    public static readonly Option Members = new("ETCD_MEMBERS", null, "IPv4 addresses or names, separated by spaces or commas");
    public static readonly Option Bin = new("ETCD_BIN", null, "the folder with `etcd` and `etcdctl`, if they are not on `PATH`");
    public static readonly Option ClientPort = new("ETCD_CLIENT_PORT", "2379", "the same in both releases, and in `-Port`");
    public static readonly Option PeerPort = new("ETCD_PEER_PORT", "2380", "the same in both releases, and in `-Port`");
    public static readonly Option RootPassword = new("ETCD_ROOT_PASSWORD", null, "a secret, needed if authentication is enabled");
    public static readonly Option RootCertificate = new("ETCD_ROOT_CERT_FILE", null, "the recipe's [client certificate](#tls)");
    public static readonly Option RootKey = new("ETCD_ROOT_KEY_FILE", null, "that certificate's key");
    public static readonly Option ServerAuthority = new(
        "ETCD_SERVER_CA_FILE",
        null,
        "the authority of the members' certificates, if etcd's CA files lack it"
    );
    public static readonly Option VerifyRate = new(
        "ETCD_VERIFY_RATE_MB",
        "50",
        "megabytes per second that a rehearsal reads to compare; 0 for no limit"
    );

    // These are also flags, so Options reads them by the flag's name.
    public static readonly Option Name = new("ETCD_NAME", null, "a node's name in the member list, in place of its address");
    public static readonly Option AdvertisedUrls = new("ETCD_ADVERTISE_CLIENT_URLS", null, "likewise, a node's client URLs");
    public static readonly Option ClientUrls = new(
        "ETCD_LISTEN_CLIENT_URLS",
        null,
        "`http(s)://0.0.0.0:PORT` admits other hosts; by default `127.0.0.1`"
    );
    public static readonly Option PeerUrls = new(
        "ETCD_LISTEN_PEER_URLS",
        null,
        "likewise, for peers; open by default if there are several members"
    );
    public static readonly Option Heartbeat = new("ETCD_HEARTBEAT_INTERVAL", "50", "milliseconds; etcd's own default is 100");
}

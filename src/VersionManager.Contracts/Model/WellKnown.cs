namespace VersionManager.Contracts;

/// <summary>The addresses, ports and paths that every node agrees on.</summary>
public static class WellKnown
{
    /// <summary>The overlay port, TCP and UDP: all traffic between daemons goes there.</summary>
    public const int OverlayPort = 7077;

    /// <summary>The multicast group of all daemons of a network (RFC 2365): what guests send to any group goes there, to
    /// <see cref="OverlayPort"/>.</summary>
    public const string NodeGroup = "239.255.70.77";

    /// <summary>The TCP port at <see cref="DaemonAddress"/> on which guests reach their daemon (HTTP).</summary>
    public const int GuestApiPort = 7078;

    /// <summary>The loopback port that guests' flows are diverted to, TCP and UDP.</summary>
    public const int InterceptPort = 15001;

    /// <summary>The first version port.</summary>
    public const int FirstVersionPort = 61001;

    /// <summary>The last version port. Those above it are source ports of translated flows.</summary>
    public const int LastVersionPort = 64999;

    /// <summary>The version port that no version gets. Peers use it to test whether the range is reachable.</summary>
    public const int ProbePort = LastVersionPort;

    /// <summary>The daemon's address as every guest sees it (link-local, RFC 3927), the same on all nodes.</summary>
    public const string DaemonAddress = "169.254.77.1";

    /// <summary>
    /// The address at which a guest reaches the version that it migrates from, on every port, while that runs on the same node
    /// (link-local, RFC 3927).
    /// </summary>
    public const string PredecessorAddress = "169.254.77.2";

    /// <summary>The source, on the link of a guest with <c>loopbackClients</c>, of clients that connected to the node's loopback
    /// address. The application sees 127.0.0.1.</summary>
    public const string LoopbackSource = "169.254.77.3";

    /// <summary>The source, on such a link, of the version that connected to <see cref="PredecessorAddress"/>. The application
    /// sees <see cref="DaemonAddress"/>.</summary>
    public const string CounterpartSource = "169.254.77.4";

    /// <summary>The network of the four addresses above, which never leave a node.</summary>
    public const string OwnNode = "169.254.77.0/29";

    /// <summary>The range from which slots take their private addresses (shared address space, RFC 6598).</summary>
    public const string PrivateRange = "100.64.0.0/10";

    /// <summary>Replaces <see cref="PrivateRange"/> on a node whose own address is in that range (reserved, RFC 1112).</summary>
    public const string AlternatePrivateRange = "240.0.0.0/10";

    /// <summary>The control API's socket on a node.</summary>
    public const string ControlSocket = "/run/vmproxy/vmproxy.sock";

    /// <summary>The group whose members may use <see cref="ControlSocket"/>.</summary>
    public const string ControlGroup = "vmproxy";

    /// <summary>How the names of the nft tables with imported units' address filters begin.</summary>
    public const string UnitFilterTable = "vmproxy_units";

    /// <summary>Where the daemon keeps releases, state and guests on a node.</summary>
    public const string DataFolder = "/var/lib/vmproxy";

    /// <summary>The daemon's one file on a node.</summary>
    public const string DaemonPath = "/usr/local/bin/vmproxy";

    /// <summary>The HTTP gateway's one file on a node.</summary>
    public const string GatewayPath = "/usr/local/bin/vmgateway";

    /// <summary>The user that runs HTTP gateways.</summary>
    public const string GatewayUser = "vmgateway";

    /// <summary>The name of the file of trusted publishers, beside a node's configuration.</summary>
    public const string AllowedSignersName = "allowed_signers";

    /// <summary>The name of a release's manifest.</summary>
    public const string ManifestName = "release.json";
}

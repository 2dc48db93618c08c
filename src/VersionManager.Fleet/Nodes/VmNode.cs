using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet;

/// <summary>A node that is or was connected: the output of <c>Get-VmNode</c> and input of <c>-Node</c>.</summary>
public sealed class VmNode
{
    private volatile NodeInfo? _info;

    internal VmNode(NodeConnection connection, NodeConnectOptions options)
    {
        Connection = connection;
        Options = options;
        var channel = new ControlChannel(connection);
        Client = new NodeClient(connection, channel);
        InstallClient = new NodeClient(connection, channel, acceptsAnyDaemon: true);
    }

    /// <summary>The name by which the node was connected.</summary>
    public string Name => Connection.Name;

    /// <summary>The name or address that SSH connects to.</summary>
    public string HostName => Connection.Settings.HostName;

    /// <summary>The TCP port of sshd.</summary>
    public int SshPort => Connection.Settings.Port;

    /// <summary>The user that is logged in.</summary>
    public string UserName => Connection.Settings.User;

    /// <summary>The node's tags in this session, such as its inventory groups.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        internal set => field = ListOf(value);
    } = ListOf<string>(null);

    /// <summary>Whether the SSH connection is open.</summary>
    public bool IsConnected => Connection.IsConnected;

    /// <summary>The address by which other nodes know it; null while its daemon is not known.</summary>
    public string? IPAddress => _info?.Address;

    /// <summary>The host's own address, which its guests see as theirs. It differs from <see cref="IPAddress"/> only behind 1:1
    /// NAT. Null while its daemon is not known.</summary>
    public string? InterfaceAddress => _info?.InterfaceAddress ?? IPAddress;

    /// <summary>The host's IPv6 address, which its guests have too; null where they have no IPv6, and while its daemon is not
    /// known.</summary>
    public string? IPv6Address => _info?.Ip6Address;

    /// <summary>The daemon's version; null while its daemon is not known.</summary>
    public string? DaemonVersion => _info?.DaemonVersion;

    /// <summary>The daemon's version with the commit that it was built from, if it reports one: <c>0.2.0+1a2b3c4</c>. Null while
    /// its daemon is not known.</summary>
    public string? DaemonBuild => _info?.DaemonBuild ?? DaemonVersion;

    /// <summary>The daemon's features up to 0.7.0; empty while its daemon is not known.</summary>
    public IReadOnlyList<string> Capabilities => ListOf(_info?.Capabilities);

    /// <summary>The id that the daemon gave the node when it first started; null while its daemon is not known.</summary>
    public string? Id => _info?.Id;

    /// <summary>The interface that carries <see cref="InterfaceAddress"/>; null while its daemon is not known.</summary>
    public string? Uplink => _info?.Uplink;

    /// <summary>When the daemon started; null while its daemon is not known.</summary>
    public DateTimeOffset? Started => _info?.Started;

    /// <summary>The daemon's resident memory in bytes; null while its daemon is not known.</summary>
    public long? ResidentBytes => _info?.ResidentBytes;

    /// <summary>The isolations that work on the node; empty while its daemon is not known.</summary>
    public IReadOnlyList<Isolation> Isolations => ListOf(_info?.Isolations);

    /// <summary>Whether the node runs only releases that a trusted publisher signed; null while its daemon is not
    /// known.</summary>
    public bool? RequiresSignature => _info?.RequiresSignature;

    /// <summary>Whether tombstones, cutovers and rollout records need an operator's signature; null if unknown.</summary>
    public bool? RequiresSignedRecords => _info?.RequiresSignedRecords;

    /// <summary>The endpoints of its etcd coordinator; empty if it has none, or its daemon is not known.</summary>
    public IReadOnlyList<string> Coordinator => ListOf(_info?.Coordinator?.Endpoints);

    /// <summary>The prefix of its keys in etcd; null without a coordinator.</summary>
    public string? CoordinatorPrefix => _info?.Coordinator?.Prefix;

    /// <summary>The fingerprints of the fleet keys whose nodes it accepts, its own fleet's first; empty without a key, and
    /// while its daemon is not known.</summary>
    public IReadOnlyList<string> FleetKeys => ListOf(_info?.FleetKeys);

    /// <summary>The addresses of nodes that it accepts though they have not joined the fleet yet; empty where there is none, and
    /// while its daemon is not known.</summary>
    public IReadOnlyList<string> KeylessNodes => ListOf(_info?.KeylessNodes);

    /// <summary>What to mend on the node, a sentence each; empty where all is well, and while its daemon is not known.</summary>
    public IReadOnlyList<string> Warnings => ListOf(_info?.Warnings);

    internal IReadOnlyList<string> CoordinatorFiles => _info?.Coordinator?.Files ?? [];

    internal string? MetricsListen => _info?.MetricsListen;

    internal NodeConnection Connection { get; }

    internal NodeConnectOptions Options { get; }

    internal NodeClient Client { get; }

    /// <summary>The client for replacing or removing a daemon, which may be of any release.</summary>
    internal NodeClient InstallClient { get; }

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>Whether SSH settings are of the same host, port and user.</summary>
    internal bool IsAt(SshHostSettings settings) =>
        (settings.HostName, settings.Port, settings.User) == (HostName, SshPort, UserName);

    /// <summary>Whether the daemon had at least a version when it was last asked.</summary>
    internal bool HasDaemon(Version needed) => _info.IsAtLeast(needed);

    /// <summary>Gets the daemon's description of the node.</summary>
    internal async Task<NodeInfo> RefreshAsync(CancellationToken cancellation) =>
        _info = await Client.GetNodeAsync(cancellation).ConfigureAwait(false);

    /// <summary>Ends the connection.</summary>
    internal void Close()
    {
        Client.Close();
        Connection.Dispose();
    }

    /// <summary>Clears the daemon's description, after it was removed.</summary>
    internal void Forget() => _info = null;

    private static TextList<T> ListOf<T>(IReadOnlyList<T>? items) => new(items ?? []);
}

using System.Diagnostics;
using System.Net.Security;
using System.Text.Json.Nodes;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>Requests from the host to a member and its peers.</summary>
internal sealed class MemberClient(Hook hook, MemberOptions options, Endpoint client, Endpoint peer, int? process)
{
    private SslStreamCertificateContext? _identity;

    public MemberClient(Hook hook, RunningMember member)
        : this(hook, member.Options, member.Client, member.Peer, member.Process.Id) { }

    private bool HasPeerTls => options.SchemeOf(MemberOptions.PeerUrls) == "https";

    public string ReadVersion() => AskPeerPort(port => port.ReadVersion());

    public Peer[] ReadPeers() =>
        AskPeerPort(port => port.GetJson<Peer[]>("/members", json => [.. (json?.AsArray() ?? []).Select(Read)]));

    /// <summary>Refuses to take this member down unless all are healthy. Returns the warnings.</summary>
    public Finding[] RequireQuorum()
    {
        var clock = Stopwatch.StartNew();
        _identity = options.SchemeOf(MemberOptions.ClientUrls) == "https" ? FindIdentity() : null;
        Peer[] peers = ReadPeers();
        var quorum = new Quorum(
            peers,
            options.SchemeOf(MemberOptions.PeerUrls),
            peer.Port,
            hook.Require("VM_ADVERTISED_ADDRESS")
        );
        quorum.Decide().Require();
        // The member that was handed over before this one gets some time to rejoin.
        Peer? sick = peers.FirstOrDefault(other =>
            !Attempt.Until(() => IsHealthy(other, quorum.IsOwn(other)), 15 - (int)clock.Elapsed.TotalSeconds)
        );
        return (quorum with { Unhealthy = sick?.Url }).Decide().Require();
    }

    public V2Facts ObserveV2(string data)
    {
        using Port port = HostPort.Open(client, options.SchemeOf(MemberOptions.ClientUrls) == "https" ? FindIdentity() : null);
        return V2Facts.Observe(port, _ => V2Files.FindNames(data));
    }

    /// <summary>Passes on this member's leadership, if it has it. Call it after <see cref="RequireQuorum"/>.</summary>
    public void MoveLeader()
    {
        using Port port = HostPort.Open(client with { Host = Options.Loopback }, _identity);
        using var session = new Session(port, Variable.RootPassword.Text(hook));
        T Call<T>(Func<ChannelBase, CallOptions, T> call) => session.Call(call, isBounded: true);

        StatusResponse status = Call((channel, call) => new Maintenance.MaintenanceClient(channel).Status(new(), call));
        if (status.Leader != status.Header.MemberId)
            return;
        MemberListResponse list = Call((channel, call) => new Cluster.ClusterClient(channel).MemberList(new(), call));
        if (list.Members.LastOrDefault(member => member.ID != status.Leader) is { } other)
            Call((channel, call) => new Maintenance.MaintenanceClient(channel).MoveLeader(new() { TargetID = other.ID }, call));
    }

    private static Peer Read(JsonNode? member)
    {
        string url = $"{member?["peerURLs"]?.AsArray().FirstOrDefault()}";
        string? address = Endpoint.OfUrl(url) is { } endpoint
            ? Membership.Resolve(endpoint.Host).FirstOrDefault()?.ToString()
            : null;
        return new(url, address, (bool?)member?["isLearner"] ?? false);
    }

    // A linearizable read needs a quorum and the whole log, also if it is then denied.
    private static void ReadKey(Endpoint endpoint, SslStreamCertificateContext? identity)
    {
        using Port port = HostPort.Open(endpoint, identity);
        using var session = new Session(port, password: null);
        session.Call(Get, seconds: 3, isBounded: true);

        static RangeResponse? Get(ChannelBase channel, CallOptions call)
        {
            try
            {
                return new KV.KVClient(channel).Range(new() { Key = ByteString.CopyFromUtf8("health"), CountOnly = true }, call);
            }
            catch (RpcException error)
                when (error.Status.Detail is "etcdserver: user name is empty" or "etcdserver: permission denied")
            {
                return null;
            }
        }
    }

    // Another member's client port may be local, but a peer port without TLS serves reads too.
    private bool IsHealthy(Peer other, bool isOwn) =>
        (!HasPeerTls && Attempt.Succeeds(() => ReadKey(isOwn ? peer : new(other.Address!, peer.Port), null)))
        || Attempt.Succeeds(() => ReadKey(isOwn ? client : new(other.Address!, client.Port), _identity));

    // The peer port accepts a certificate only from an address that it names. In the member's own network, the source address
    // is not translated.
    private T AskPeerPort<T>(Func<Port, T> ask)
    {
        T result = default!;
        void Ask(string? from)
        {
            string prefix = options.ContainsKey("ETCD_PEER_CLIENT_CERT_FILE") ? "ETCD_PEER_CLIENT" : "ETCD_PEER";
            using Port port = HasPeerTls ? HostPort.Open(peer, Load(prefix), process, from) : HostPort.Open(peer, null);
            result = ask(port);
        }

        if (!HasPeerTls || !Attempt.Succeeds(() => Ask(hook.Require("VM_ADDRESS"))))
            Attempt.Require(() => Ask(null), $"The member does not respond at {peer}.");
        return result;
    }

    private SslStreamCertificateContext Load(string prefix) =>
        HostPort.Load(options.Find($"{prefix}_CERT_FILE") ?? "", options.Find($"{prefix}_KEY_FILE"));

    // Finds a certificate that the client port accepts.
    private SslStreamCertificateContext? FindIdentity()
    {
        string[] prefixes = ["ETCD_CLIENT", "ETCD", "ETCD_PEER_CLIENT", "ETCD_PEER"];
        (string? root, string? cause) = (Variable.RootCertificate.Text(hook), null);
        foreach (string prefix in prefixes.Where(prefix => options.ContainsKey($"{prefix}_CERT_FILE")))
        {
            SslStreamCertificateContext? identity = null;
            cause = Attempt.Failure(() =>
            {
                identity = root is null ? Load(prefix) : HostPort.Load(root, Variable.RootKey.Text(hook));
                using Port port = HostPort.Open(client, identity, process);
                port.ReadVersion();
            });
            if (cause is null)
                return identity;
        }
        throw new HookException(
            $"The client port does not respond: {cause?.TrimEnd('.')}. If it needs another certificate, set ETCD_ROOT_CERT_FILE "
                + $"and ETCD_ROOT_KEY_FILE with {FrontEnd.Current.SetOption}, to files that {Account.Current.User} can read."
        );
    }
}

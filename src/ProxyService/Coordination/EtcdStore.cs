using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Etcdserverpb;
using Google.Protobuf;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Coordination;

/// <summary>The store in etcd. It uses gRPC, because etcd's JSON gateway cannot identify users by their certificates.</summary>
internal sealed class EtcdStore(CoordinatorSettings settings, TimeProvider clock, ILogger<EtcdStore> log)
    : ICoordinationStore,
        IDisposable
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);
    private readonly EtcdFailover _etcd = new(settings, clock, log);

    /// <inheritdoc/>
    public CoordinatorInfo Info { get; } = settings.ToInfo();

    /// <inheritdoc/>
    public async Task<StoreEntry> ReadAsync(string key, CancellationToken cancellation)
    {
        RangeResponse response = await _etcd.CallAsync(Range(key), cancellation);
        return response.Kvs is [var found]
            ? new StoreEntry(key, found.Value.ToStringUtf8(), found.ModRevision, ClusterOf(response))
            : new StoreEntry(key, Value: null, Revision: 0, ClusterOf(response));
    }

    /// <inheritdoc/>
    public async Task<bool> TryWriteAsync(StoreEntry read, string value, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var put = new PutRequest { Key = FullKey(read.Key), Value = ByteString.CopyFromUtf8(value) };
        if (lifetime is { } time)
            put.Lease = await GrantLeaseAsync(time, cancellation);
        return await TryChangeAsync(read, new RequestOp { RequestPut = put }, cancellation);
    }

    /// <inheritdoc/>
    public Task<bool> TryDeleteAsync(StoreEntry read, CancellationToken cancellation) =>
        TryChangeAsync(read, new RequestOp { RequestDeleteRange = new() { Key = FullKey(read.Key) } }, cancellation);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<CoordinatorProbe>> ProbeAsync(CancellationToken cancellation)
    {
        CoordinatorProbe[] probes = await Task.WhenAll(settings.Endpoints.Select(url => ProbeAsync(url, cancellation)));
        string[] clusters = [.. probes.Select(probe => probe.ClusterId).OfType<string>().Distinct()];
        if (clusters.Length <= 1)
            return probes;

        string fault = $"The endpoints belong to different etcd clusters: {string.Join(", ", clusters)}.";
        return [.. probes.Select(probe => probe with { Fault = probe.Fault ?? fault, IsMisconfigured = true })];
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<IPEndPoint>> FindServersAsync(CancellationToken cancellation)
    {
        // The endpoints may be those of a load balancer.
        IEnumerable<string> urls = settings.Endpoints.Union(await FindAdvertisedUrlsAsync(cancellation));
        IPEndPoint[][] servers = await Task.WhenAll(urls.Select(url => ResolveAsync(url, cancellation)));
        HashSet<IPAddress> own =
        [
            .. NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(link => link.GetIPProperties().UnicastAddresses, (_, unicast) => unicast.Address),
        ];
        return
        [
            .. servers
                .SelectMany(resolved => resolved)
                .Select(server => own.Contains(server.Address) ? new IPEndPoint(IPAddress.Loopback, server.Port) : server),
        ];
    }

    /// <inheritdoc/>
    public void Dispose() => _etcd.Dispose();

    // A lease that a retry or a later write leaves without a key expires by itself.
    private async Task<long> GrantLeaseAsync(TimeSpan lifetime, CancellationToken cancellation)
    {
        var request = new LeaseGrantRequest { TTL = (long)Math.Ceiling(lifetime.TotalSeconds) };
        LeaseGrantResponse lease = await _etcd.CallAsync(
            (channel, options) => new Lease.LeaseClient(channel).LeaseGrantAsync(request, options),
            cancellation
        );
        return lease.ID;
    }

    private async Task<bool> TryChangeAsync(StoreEntry read, RequestOp change, CancellationToken cancellation)
    {
        var unchanged = new Compare
        {
            Key = FullKey(read.Key),
            Target = Compare.Types.CompareTarget.Mod,
            Result = Compare.Types.CompareResult.Equal,
            ModRevision = read.Revision,
        };
        var request = new TxnRequest { Compare = { unchanged }, Success = { change } };
        TxnResponse response = await _etcd.CallAsync(
            (channel, options) => new KV.KVClient(channel).TxnAsync(request, options),
            cancellation
        );
        return response.Succeeded;
    }

    // On a new connection, which tests the certificates as they are now.
    private async Task<CoordinatorProbe> ProbeAsync(string url, CancellationToken cancellation)
    {
        using var endpoint = new EtcdEndpoint(url, settings, clock);
        try
        {
            return new CoordinatorProbe(url, ClusterOf(await endpoint.CallAsync(Range("probe"), cancellation)));
        }
        catch (EtcdException error)
        {
            EtcdException? alert = error.MayHideAlert
                ? await TlsAlert.FindAsync(new Uri(url), settings, clock, cancellation)
                : null;
            return new CoordinatorProbe(url, ClusterId: null, (alert ?? error).Message, (alert ?? error).IsMisconfigured);
        }
    }

    private async Task<IEnumerable<string>> FindAdvertisedUrlsAsync(CancellationToken cancellation)
    {
        using var deadline = new Deadline(LookupTimeout, clock, cancellation);
        try
        {
            MemberListResponse list = await _etcd.CallAsync(
                (channel, options) => new Etcdserverpb.Cluster.ClusterClient(channel).MemberListAsync(new(), options),
                deadline.Token
            );
            return list.Members.SelectMany(member => member.ClientURLs);
        }
        catch (Exception error) when (error is RefusalException || deadline.HasExpired)
        {
            return [];
        }
    }

    private async Task<IPEndPoint[]> ResolveAsync(string url, CancellationToken cancellation)
    {
        using var deadline = new Deadline(LookupTimeout, clock, cancellation);
        try
        {
            var server = new Uri(url);
            IPAddress[] addresses = await Dns.GetHostAddressesAsync(server.IdnHost, deadline.Token).WaitAsync(deadline.Token);
            return [.. addresses.Select(address => new IPEndPoint(address, server.Port))];
        }
        catch (Exception error) when (error is SocketException or ArgumentException or UriFormatException || deadline.HasExpired)
        {
            return [];
        }
    }

    private EtcdCall<RangeResponse> Range(string key) =>
        (channel, options) => new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = FullKey(key) }, options);

    private ByteString FullKey(string key) => ByteString.CopyFromUtf8(Info.Prefix + key);

    private static string ClusterOf(RangeResponse response) => $"{response.Header.ClusterId:x}";
}

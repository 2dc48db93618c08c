using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Configuration;

/// <summary>
/// A cluster's members. Each is named after its node's address. With TLS its peer URL keeps a host name, because its certificate
/// may have no address.
/// </summary>
internal sealed class Membership
{
    public static readonly Rule NotAMember = Rule.Refusal("This node, {address}, is not among the etcd members: {members}.");
    public static readonly Rule UnresolvedMember = Rule.Refusal("The etcd member '{member}' has no IPv4 address.");

    private readonly Options _options;
    private readonly SortedDictionary<string, string> _hosts = new(StringComparer.Ordinal);

    public Membership(Options options, IEnumerable<string> hosts)
    {
        _options = options;
        foreach (string host in hosts)
        {
            string address = AddressOf(options, host);
            _hosts[address] = options.HasPeerTls ? host : address;
        }
    }

    public string[] Addresses => [.. _hosts.Keys];

    public string OwnUrl =>
        _hosts.TryGetValue(_options.OwnAddress, out string? host)
            ? _options.PeerUrl(host)
            : throw new HookException($"{NotAMember.Of(_options.OwnAddress, this)}");

    /// <summary>The flags with which etcd or a restore creates this node's member.</summary>
    public string[] Flags =>
        [
            $"--initial-advertise-peer-urls={OwnUrl}",
            $"--initial-cluster={string.Join(',', _hosts.Select(host => $"{host.Key}={_options.PeerUrl(host.Value)}"))}",
        ];

    /// <summary>A single member whose peer URL has the loopback address, which marks the seed of a shadow.</summary>
    public static Membership OfSeed(Options options) => new(options, []) { _hosts = { [options.OwnAddress] = Options.Loopback } };

    /// <summary>Reads hosts that are separated by commas or white space. Accepts comments, and UTF-16 read as raw text.</summary>
    public static string[] Split(string raw) =>
        [
            .. string.Concat(raw.Where(c => !"\0\u00ef\u00bb\u00bf\u00fe\u00ff".Contains(c)))
                .Split('\r', '\n')
                .SelectMany(line =>
                    line.Split('#')[0].Split([' ', ',', '\t', '\v', '\f'], StringSplitOptions.RemoveEmptyEntries)
                ),
        ];

    public static string HostOf(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) ? uri.Host : throw new HookException($"'{url}' is not a peer URL.");

    public static string AddressOf(Options options, string host) =>
        Resolve(host) is not [IPAddress address, ..] ? throw new HookException($"{UnresolvedMember.Of(host)}")
        : IPAddress.IsLoopback(address) ? options.OwnAddress
        : address.ToString();

    public static IPAddress[] Resolve(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host, AddressFamily.InterNetwork);
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return [];
        }
    }

    public override string ToString() => string.Join(' ', _hosts.Values);
}

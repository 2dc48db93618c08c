using System.Net;
using System.Net.Sockets;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>Tells whether an address or name that a server reports is a node of the application.</summary>
internal static class Members
{
    public static bool IsSelf(Options options, string host) =>
        IsAny(host, ["127.0.0.1", options.Hook["VM_ADDRESS"], options.Hook["VM_ADVERTISED_ADDRESS"]]);

    public static bool IsExcluded(Options options, string host) => IsAny(host, options.Hook["VM_EXCLUDED"]?.Split(' ') ?? []);

    public static bool Contain(Options options, string host, string port) =>
        IsManaged(options, port) && (IsAny(host, options.Cutover.Members) || IsSelf(options, host));

    public static bool IsManaged(Options options, string port) =>
        options.Hook["VM_PORTS"]?.Split(' ').Contains($"tcp/{port}") == true;

    private static bool IsAny(string host, string?[] addresses)
    {
        try
        {
            return addresses.Contains(host) || Dns.GetHostAddresses(host).Any(address => addresses.Contains($"{address}"));
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return false;
        }
    }
}

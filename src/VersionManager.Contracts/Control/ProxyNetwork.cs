using System.Net;
using System.Net.Sockets;

namespace VersionManager.Contracts.Control;

/// <summary>A trusted proxy as operators write it: an IP address, or a network in CIDR notation.</summary>
public static class ProxyNetwork
{
    /// <summary>Why <paramref name="text"/> is invalid; null if it is valid.</summary>
    public static string? Check(string? text) =>
        TryParse(text ?? "", out _)
            ? null
            : $"'{text}' is not an IP address or a network. Write a trusted proxy as 10.0.0.5, 10.0.0.0/24 or fd00::/64.";

    /// <summary>Parses an address or a network.</summary>
    /// <exception cref="FormatException">It is neither.</exception>
    public static IPNetwork Parse(string text) =>
        TryParse(text, out IPNetwork network) ? network : throw new FormatException(Check(text));

    private static bool TryParse(string text, out IPNetwork network)
    {
        network = default;
        string host = text.Split('/')[0];
        if (
            !text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':' or '/') || !IPAddress.TryParse(host, out IPAddress? address)
        )
            return false;
        bool isIp4 = address.AddressFamily == AddressFamily.InterNetwork;
        // .NET reads "10.1" as 10.0.0.1 and "010.0.0.1" as 8.0.0.1, which would trust the wrong host.
        bool isUnambiguous = isIp4 ? address.ToString() == host : !address.IsIPv4MappedToIPv6;
        return isUnambiguous
            && IPNetwork.TryParse(host == text ? host + (isIp4 ? "/32" : "/128") : text, out network)
            && network.BaseAddress.Equals(address);
    }
}

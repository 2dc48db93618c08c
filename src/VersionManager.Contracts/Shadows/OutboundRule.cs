using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace VersionManager.Contracts.Shadows;

/// <summary>A destination that a shadow may connect to: <c>tcp/5432</c>, <c>10.0.0.5:5432</c> or
/// <c>udp/10.0.0.0/24:53</c>.</summary>
/// <param name="Port">The protocol and port.</param>
/// <param name="Network">The hosts; null for the programs of the shadow's own node, as in <c>hostPorts</c>.</param>
public sealed record OutboundRule(ManagedPort Port, IPNetwork? Network)
{
    /// <summary>The most rules that a shadow can have.</summary>
    public const int MaximalCount = 64;

    /// <summary>Reads a rule.</summary>
    /// <exception cref="FormatException">The text is not a rule.</exception>
    public static OutboundRule Parse(string text) =>
        TryParse(text.Trim())
        ?? throw new FormatException(
            $"'{TerminalText.EscapeLine(text)}' is not a destination. Write tcp/5432 for a program of the node, "
                + "or an IPv4 address or network and a port, such as 10.0.0.5:5432 or udp/10.0.0.0/24:53."
        );

    /// <inheritdoc/>
    public override string ToString() =>
        Network is { } network ? Port.ToString().Replace("/", $"/{network}:", StringComparison.Ordinal) : Port.ToString();

    private static OutboundRule? TryParse(string text)
    {
        if (text.Split(':') is not [var hosts, var number])
            return ManagedPort.TryParse(text, out ManagedPort local) ? new OutboundRule(local, null) : null;
        string[] parts = hosts.Split('/');
        bool hasProtocol = parts[0] is [>= 'A', ..];
        return
            ManagedPort.TryParse($"{(hasProtocol ? parts[0] : "tcp")}/{number}", out ManagedPort port)
            && NetworkOf(hasProtocol ? parts[1..] : parts) is { } network
            ? new OutboundRule(port, network)
            : null;
    }

    // The framework also accepts 10.5 and octal numbers, and its versions disagree about host bits.
    private static IPNetwork? NetworkOf(string[] parts)
    {
        byte length = 32;
        return
            parts.Length is 1 or 2
            && IPAddress.TryParse(parts[0], out IPAddress? address)
            && address.AddressFamily == AddressFamily.InterNetwork
            && (parts.Length == 1 || byte.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out length))
            && IPNetwork.TryParse($"{address}/{length}", out IPNetwork network)
            && network.BaseAddress.ToString() == parts[0]
            ? network
            : null;
    }
}

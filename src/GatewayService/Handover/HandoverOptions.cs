using System.Net;

namespace VersionManager.GatewayService.Handover;

/// <summary>The destination of late requests.</summary>
/// <param name="Listen">The address at which this gateway and the next one listen.</param>
/// <param name="Scheme">What that address serves: <c>http</c> or <c>https</c>.</param>
/// <param name="DataFolder">The folder that the next gateway takes over.</param>
internal sealed record HandoverOptions(IPEndPoint Listen, string Scheme, string DataFolder)
{
    /// <summary>The next gateway's address, as seen from this node.</summary>
    public string Next { get; } =
        $"{Scheme}://{(Listen.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, Listen.Port) : Listen)}";
}

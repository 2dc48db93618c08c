using System.Text;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.Membership;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/fleet</c>: the node's membership in a fleet.</summary>
internal sealed class FleetEndpoints(FleetMembership membership, IDataPath dataPath) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Returns a certificate signing request (PKCS #10, PEM) for the fleet key.
        routes.MapPost("/v1/fleet/request", RequestAsync);
        // Joins a fleet, or replaces the certificate or key.
        routes.MapPut("/v1/fleet", NoContent(JoinAsync));
    }

    private Task RequestAsync(HttpContext http) =>
        Answers.WriteBytesAsync(http, Encoding.ASCII.GetBytes(membership.Request()), "application/x-pem-file");

    private async Task JoinAsync(HttpContext http) =>
        membership.Join(
            await Requests.ReadAsync(http, Json.JoinFleetRequest),
            dataPath.Peers().Where(peer => peer.State is PeerState.Node or PeerState.Down).Select(peer => peer.Address)
        );
}

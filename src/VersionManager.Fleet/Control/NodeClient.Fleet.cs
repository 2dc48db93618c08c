using System.Text;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The node's request for a certificate, in PEM.</summary>
    public async Task<string> RequestCertificateAsync(CancellationToken cancellation) =>
        Encoding.ASCII.GetString(
            await SendAsync(HttpMethod.Post, "/v1/fleet/request", null, TimeSpan.Zero, cancellation).ConfigureAwait(false)
        );

    /// <summary>Makes the node join a fleet.</summary>
    public Task JoinFleetAsync(JoinFleetRequest request, CancellationToken cancellation) =>
        PutAsync("/v1/fleet", request, cancellation);
}

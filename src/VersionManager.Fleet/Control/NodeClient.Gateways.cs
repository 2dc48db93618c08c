using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The node's gateways.</summary>
    public Task<IReadOnlyList<GatewayInfo>> GetGatewaysAsync(CancellationToken cancellation) =>
        GetAsync("/v1/gateways", ContractsJson.Default.IReadOnlyListGatewayInfo, cancellation);

    /// <summary>The gateway settings of all applications that have some.</summary>
    public Task<IReadOnlyList<GatewaySettingsInfo>> GetGatewaySettingsAsync(CancellationToken cancellation) =>
        GetAsync("/v1/gateway-settings", ContractsJson.Default.IReadOnlyListGatewaySettingsInfo, cancellation);

    /// <summary>Changes an application's gateway settings.</summary>
    public Task SetGatewayAsync(string application, SetGatewayRequest request, CancellationToken cancellation) =>
        PostAsync($"/v1/gateway-settings/{Escape(application)}", request, cancellation);
}

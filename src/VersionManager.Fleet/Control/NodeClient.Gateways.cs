using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The node's gateways.</summary>
    public Task<IReadOnlyList<GatewayInfo>> GetGatewaysAsync(CancellationToken cancellation) =>
        GetAsync("/v1/gateways", ContractsJson.Default.IReadOnlyListGatewayInfo, cancellation);

    /// <summary>The gateway settings of all applications that have some.</summary>
    public async Task<IReadOnlyList<GatewaySettingsInfo>> GetGatewaySettingsAsync(CancellationToken cancellation)
    {
        await RequireGatewaySettingsAsync(cancellation).ConfigureAwait(false);
        return await GetAsync("/v1/gateway-settings", ContractsJson.Default.IReadOnlyListGatewaySettingsInfo, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Changes an application's gateway settings.</summary>
    public async Task SetGatewayAsync(string application, SetGatewayRequest request, CancellationToken cancellation)
    {
        await RequireGatewaySettingsAsync(cancellation).ConfigureAwait(false);
        if (request.Journal is not null || request.JournalBytes is not null)
            await RequireAsync(Capability.WriteJournal, "the write journal", cancellation).ConfigureAwait(false);
        if (request.Voting is not null || request.VotingIgnore is not null)
            await RequireAsync(Capability.Voting, "voting", cancellation).ConfigureAwait(false);
        await PostAsync($"/v1/gateway-settings/{Escape(application)}", request, cancellation).ConfigureAwait(false);
    }

    private Task RequireGatewaySettingsAsync(CancellationToken cancellation) =>
        RequireAsync(Capability.GatewaySettings, "HTTPS and trusted proxies", cancellation);
}

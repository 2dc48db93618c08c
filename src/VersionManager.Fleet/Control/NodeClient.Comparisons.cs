using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>What the application's gateway has found by mirroring requests to its shadow.</summary>
    public Task<ComparisonInfo> GetComparisonAsync(string application, CancellationToken cancellation) =>
        GetAsync($"/v1/comparisons/{Escape(application)}", ContractsJson.Default.ComparisonInfo, cancellation);

    /// <summary>Sets the ignore rules, and restarts the counts.</summary>
    public Task StartComparisonAsync(string application, ComparisonRules rules, CancellationToken cancellation) =>
        PutAsync($"/v1/comparisons/{Escape(application)}", rules, cancellation);

    /// <summary>Whether the application's clients pass the HTTP gateway, which alone can mirror them.</summary>
    public async Task<bool> HasHttpGatewayAsync(string application, CancellationToken cancellation) =>
        (await GetGatewaysAsync(cancellation).ConfigureAwait(false)).Any(gateway =>
            gateway.Application == application && gateway.Program is null
        );
}

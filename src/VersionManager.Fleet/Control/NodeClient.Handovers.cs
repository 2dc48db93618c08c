using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>Checks an import, restart or export, and changes nothing.</summary>
    public async Task<HostPlan> PlanHandoverAsync(string application, HandoverRequest request, CancellationToken cancellation)
    {
        if (request.Kind == HandoverKind.Import)
            await RequireImportsAsync(cancellation).ConfigureAwait(false);
        return await ReadAsync(
                PostAsync($"/v1/handovers/{Escape(application)}/plan", request, cancellation, CheckHookTimeout),
                ContractsJson.Default.HostPlan
            )
            .ConfigureAwait(false);
    }

    /// <summary>Refuses a daemon whose import would drop the unit's address filter and variables.</summary>
    public Task RequireImportsAsync(CancellationToken cancellation) => RequireAsync(DaemonVersions.SafeDefaults, cancellation);

    /// <summary>Starts one, which the node then finishes or reverts by itself.</summary>
    public Task<HandoverInfo> StartHandoverAsync(string application, HandoverRequest request, CancellationToken cancellation) =>
        ReadAsync(PostAsync($"/v1/handovers/{Escape(application)}", request, cancellation), ContractsJson.Default.HandoverInfo);

    /// <summary>The last handover of each application.</summary>
    public Task<IReadOnlyList<HandoverInfo>> GetHandoversAsync(CancellationToken cancellation) =>
        GetAsync("/v1/handovers", ContractsJson.Default.IReadOnlyListHandoverInfo, cancellation);
}

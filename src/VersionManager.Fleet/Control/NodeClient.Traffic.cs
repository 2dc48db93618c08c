using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    private static readonly TimeSpan CheckHookTimeout = TimeSpan.FromMinutes(5);

    // The node enforces the release's timeout.
    private static readonly TimeSpan ComparisonTimeout = TimeSpan.FromDays(30);

    /// <summary>The traffic of one application, or of all. With <paramref name="after"/>, a long poll.</summary>
    public Task<TrafficList> GetTrafficAsync(string? application, long? after, int waitSeconds, CancellationToken cancellation) =>
        GetAsync(
            "/v1/traffic" + Query(("application", application), ("after", after), ("wait", after is null ? null : waitSeconds)),
            ContractsJson.Default.TrafficList,
            cancellation,
            waitSeconds
        );

    /// <summary>The traffic of an application; null if the node does not have it.</summary>
    public async Task<TrafficInfo?> FindTrafficAsync(string application, CancellationToken cancellation)
    {
        TrafficList list = await GetTrafficAsync(application, null, 0, cancellation).ConfigureAwait(false);
        return list.Items.FirstOrDefault(traffic => traffic.Application == application);
    }

    /// <summary>Runs the checks of a cutover, and changes nothing.</summary>
    public Task<SwitchPlan> PlanSwitchAsync(string application, SwitchRequest request, CancellationToken cancellation) =>
        ReadAsync(PostSwitchAsync(application, "plan", request, cancellation), ContractsJson.Default.SwitchPlan);

    /// <summary>Starts a cutover that this node coordinates; null if none is needed.</summary>
    public async Task<CutoverInfo?> SwitchAsync(string application, SwitchRequest request, CancellationToken cancellation)
    {
        string action = request.CopyOnly ? "copy" : "switch";
        byte[] body = await PostSwitchAsync(application, action, request, cancellation).ConfigureAwait(false);
        return body.Length == 0 ? null : Read(body, ContractsJson.Default.CutoverInfo);
    }

    /// <summary>Compares all data of the copy that follows or waits. Cancellation ends the comparison on the node.</summary>
    public Task<VerificationInfo> CompareDataAsync(string application, Version? version, CancellationToken cancellation) =>
        ReadAsync(
            SendAsync(
                HttpMethod.Post,
                $"/v1/traffic/{Escape(application)}/compare" + Query(("version", version)),
                null,
                ComparisonTimeout,
                cancellation
            ),
            ContractsJson.Default.VerificationInfo
        );

    /// <summary>Starts a new copy to the older version. The node first runs the follow hook, after any comparison.</summary>
    public Task<TrafficInfo> RebuildFollowerAsync(
        string application,
        Version older,
        Consent consent,
        CancellationToken cancellation
    ) =>
        ReadAsync(
            SendAsync(
                HttpMethod.Post,
                $"/v1/traffic/{Escape(application)}/rebuild"
                    + Query(("version", older), ("accept", consent.Names is [] ? null : consent)),
                null,
                ComparisonTimeout,
                cancellation
            ),
            ContractsJson.Default.TrafficInfo
        );

    /// <summary>Aborts the running cutover, if there is one.</summary>
    public async Task CancelSwitchAsync(string application, CancellationToken cancellation)
    {
        try
        {
            await DeleteAsync($"/v1/traffic/{Escape(application)}/switch", cancellation).ConfigureAwait(false);
        }
        catch (ProblemException error) when (error.Code == ProblemCode.NotFound)
        {
            // It has just ended.
        }
    }

    /// <summary>Tells the node the addresses of a cluster's members.</summary>
    public Task AddMembersAsync(string application, IReadOnlyList<string> members, CancellationToken cancellation) =>
        PostAsync($"/v1/traffic/{Escape(application)}/members", new AddMembersRequest(members), cancellation);

    private Task<byte[]> PostSwitchAsync(
        string application,
        string action,
        SwitchRequest request,
        CancellationToken cancellation
    ) => PostAsync($"/v1/traffic/{Escape(application)}/{action}", request, cancellation, CheckHookTimeout);
}

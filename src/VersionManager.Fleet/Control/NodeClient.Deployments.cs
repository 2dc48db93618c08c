using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    public Task<DeploymentInfo> GetDeploymentAsync(string application, string salt, CancellationToken cancellation) =>
        GetAsync(DeploymentPath(application) + Query(("salt", salt)), ContractsJson.Default.DeploymentInfo, cancellation);

    public Task SetDeploymentAsync(string application, SetDeploymentRequest request, CancellationToken cancellation) =>
        PutAsync(DeploymentPath(application), request, cancellation);

    public Task RestoreDeploymentAsync(string application, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, DeploymentPath(application) + "/restore", null, TimeSpan.Zero, cancellation);

    /// <summary>Allows or forbids the worker. The node waits for its last job, for up to the release's stop timeout.</summary>
    public Task SetWorkerAsync(string application, bool runsWorker, CancellationToken cancellation) =>
        SendAsync(
            HttpMethod.Put,
            DeploymentPath(application) + "/worker",
            JsonOf(new SetWorkerRequest(runsWorker)),
            TimeSpan.FromSeconds(ReleaseChecks.LongestTimeoutSeconds),
            cancellation
        );

    private static string DeploymentPath(string application) => $"/v1/deployments/{Escape(application)}";
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Signing;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>How often a version was withdrawn and republished, as far as the node knows.</summary>
    public async Task<int> GetGenerationAsync(ReleaseKey key, CancellationToken cancellation)
    {
        string path = $"/v1/versions/{Version(key.Application, key.Version)}/generation";
        VersionGeneration response = await GetAsync(path, ContractsJson.Default.VersionGeneration, cancellation)
            .ConfigureAwait(false);
        return response.Generation;
    }

    /// <summary>Fails if the node requires signed records and does not trust a key. It changes nothing.</summary>
    public Task VerifyKeyAsync(string application, KeyProbe probe, CancellationToken cancellation) =>
        PostAsync($"/v1/versions/{Escape(application)}/verify-key", probe, cancellation);

    /// <summary>Fails if the node would reject the signature of a rollout record. It changes nothing.</summary>
    public Task VerifyRolloutAsync(RolloutEnvelope envelope, CancellationToken cancellation) =>
        PostAsync($"/v1/rollouts/{Escape(envelope.Open().Application)}/verify", envelope, cancellation);
}

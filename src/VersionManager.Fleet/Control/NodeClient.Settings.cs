using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The settings of all applications, without the values of secrets.</summary>
    public async Task<IReadOnlyList<SettingInfo>> GetSettingsAsync(CancellationToken cancellation)
    {
        await RequireSettingsAsync(cancellation).ConfigureAwait(false);
        return await GetAsync("/v1/settings", ContractsJson.Default.IReadOnlyListSettingInfo, cancellation).ConfigureAwait(false);
    }

    /// <summary>Adds or replaces a setting.</summary>
    public async Task SetSettingAsync(string application, string name, SetSettingRequest request, CancellationToken cancellation)
    {
        await RequireSettingsAsync(cancellation).ConfigureAwait(false);
        await PutAsync(SettingPath(application, name), request, cancellation).ConfigureAwait(false);
    }

    /// <summary>Removes a setting.</summary>
    public async Task RemoveSettingAsync(string application, string name, CancellationToken cancellation)
    {
        await RequireSettingsAsync(cancellation).ConfigureAwait(false);
        await DeleteAsync(SettingPath(application, name), cancellation).ConfigureAwait(false);
    }

    private Task RequireSettingsAsync(CancellationToken cancellation) =>
        RequireAsync(Capability.Settings, "application settings", cancellation);

    private static string SettingPath(string application, string name) => $"/v1/settings/{Escape(application)}/{Escape(name)}";
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The settings of all applications, without the values of secrets.</summary>
    public Task<IReadOnlyList<SettingInfo>> GetSettingsAsync(CancellationToken cancellation) =>
        GetAsync("/v1/settings", ContractsJson.Default.IReadOnlyListSettingInfo, cancellation);

    /// <summary>Adds or replaces a setting.</summary>
    public Task SetSettingAsync(string application, string name, SetSettingRequest request, CancellationToken cancellation) =>
        PutAsync(SettingPath(application, name), request, cancellation);

    /// <summary>Removes a setting.</summary>
    public Task RemoveSettingAsync(string application, string name, bool noRollback, CancellationToken cancellation) =>
        DeleteAsync(SettingPath(application, name) + Query(("noRollback", noRollback ? "true" : null)), cancellation);

    /// <summary>Repeats a change that was rolled back.</summary>
    public Task ReapplySettingAsync(string application, string name, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, SettingPath(application, name) + "/reapply", null, TimeSpan.Zero, cancellation);

    private static string SettingPath(string application, string name) => $"/v1/settings/{Escape(application)}/{Escape(name)}";
}

using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Settings;

/// <summary>The settings and secrets of this node's applications (docs/settings.md).</summary>
internal sealed class SettingStore : IGuestSettings
{
    // Well below the kernel's limit for the arguments and environment of a process.
    private const int MaxApplicationBytes = 256 << 10;
    private const int FormerSecretsPerApplication = 32;

    private readonly SettingsFile _file;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();
    private volatile Snapshot _current;

    /// <summary>Loads the settings in <paramref name="folder"/>.</summary>
    public SettingStore(DataFolder folder, TimeProvider clock)
    {
        (_file, _clock) = (new SettingsFile(folder, clock), clock);
        _current = new Snapshot(_file.Load());
    }

    /// <summary>All settings, without the values of secrets.</summary>
    public IReadOnlyList<SettingInfo> All =>
        [
            .. _current
                .State.Settings.OrderBy(setting => setting.Application, StringComparer.Ordinal)
                .ThenBy(setting => setting.Name, StringComparer.Ordinal)
                .Select(setting => new SettingInfo(
                    setting.Application,
                    setting.Name,
                    setting.IsSecret ? null : setting.Value,
                    setting.IsSecret,
                    setting.Changed
                )),
        ];

    /// <summary>The gateway settings of all applications that have some.</summary>
    public IReadOnlyList<GatewaySettings> Gateways => _current.State.Gateways ?? [];

    /// <summary>An application's gateway settings, or the defaults.</summary>
    public GatewaySettings GatewayOf(string application) =>
        Gateways.FirstOrDefault(gateway => gateway.Application == application) ?? new GatewaySettings(application, []);

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> EnvironmentOf(string application) =>
        Of(application).ToDictionary(setting => setting.Name, setting => setting.Value, StringComparer.Ordinal);

    /// <inheritdoc/>
    public string RedactTail(string application, string tail) => RedactorOf(application).RedactTail(tail);

    /// <summary>The redactor of an application's current and former secrets.</summary>
    public Redactor RedactorOf(string application) => _current.Redactors.GetValueOrDefault(application, Redactor.None);

    /// <summary>Guards work that is unsafe without the settings, such as starting a server without its password.</summary>
    /// <exception cref="RefusalException">The settings were lost, and no operator has confirmed that they are back.</exception>
    public void RequireIntact()
    {
        if (_file.DamagedBackup is { } path)
            throw new RefusalException(
                ProblemCode.InternalError,
                "The node's application settings and their backup were damaged.",
                $"Set them again with Set-AppSetting and Set-AppGateway, then delete {path}."
            );
    }

    /// <summary>Adds or replaces a setting.</summary>
    /// <exception cref="RefusalException">The name or value is invalid, or the settings would be too large.</exception>
    /// <exception cref="IOException">It could not be saved; nothing has changed.</exception>
    public void Set(string application, string name, SetSettingRequest request)
    {
        Reject(SettingRules.CheckName(name) ?? SettingRules.CheckValue(request));
        var added = new Setting(application, name, request.Value, request.IsSecret, _clock.GetUtcNow());
        lock (_lock)
        {
            Setting[] settings = [.. Of(application).Where(setting => setting.Name != name), added];
            if (settings.Sum(setting => setting.Name.Length + Encoding.UTF8.GetByteCount(setting.Value)) > MaxApplicationBytes)
                Reject(
                    $"The settings of '{application}' would be larger than {MaxApplicationBytes >> 10} KB. Remove some first."
                );
            Replace(application, settings);
        }
    }

    /// <summary>Removes a setting.</summary>
    /// <exception cref="RefusalException">There is no such setting.</exception>
    /// <exception cref="IOException">It could not be saved; nothing has changed.</exception>
    public void Remove(string application, string name)
    {
        Reject(SettingRules.CheckName(name));
        lock (_lock)
        {
            if (!Of(application).Any(setting => setting.Name == name))
                throw new RefusalException(
                    ProblemCode.NotFound,
                    $"'{application}' has no setting {name} on this node.",
                    "Get-AppSetting lists the settings. Names are case-sensitive."
                );
            Replace(application, [.. Of(application).Where(setting => setting.Name != name)]);
        }
    }

    /// <summary>Replaces an application's gateway settings.</summary>
    /// <exception cref="IOException">They could not be saved; nothing has changed.</exception>
    public void SetGateway(GatewaySettings gateway)
    {
        lock (_lock)
        {
            GatewaySettings[] others = [.. Gateways.Where(other => other.Application != gateway.Application)];
            Save(
                _current.State with
                {
                    Gateways = gateway is { Https: null, TrustedProxies: [], JournalBytes: null, Voting: null }
                        ? others
                        : [.. others, gateway],
                }
            );
        }
    }

    private IEnumerable<Setting> Of(string application) =>
        _current.State.Settings.Where(setting => setting.Application == application);

    private void Replace(string application, Setting[] settings)
    {
        SettingsState state = _current.State;
        IEnumerable<Setting> former = state
            .FormerSecrets.Concat(state.Settings)
            .Where(old => old.Application == application && old.IsSecret)
            .Where(old => !settings.Any(setting => setting.Name == old.Name && setting.Value == old.Value))
            .TakeLast(FormerSecretsPerApplication);
        SettingsState next = state with
        {
            Settings = [.. state.Settings.Where(setting => setting.Application != application), .. settings],
            FormerSecrets = [.. state.FormerSecrets.Where(setting => setting.Application != application), .. former],
        };
        Save(next);
    }

    private void Save(SettingsState next)
    {
        _file.Save(next);
        _current = new Snapshot(next);
    }

    private static void Reject(string? fault)
    {
        if (fault is not null)
            throw new RefusalException(ProblemCode.InvalidRequest, fault);
    }

    private sealed class Snapshot(SettingsState state)
    {
        public SettingsState State { get; } = state;

        public Dictionary<string, Redactor> Redactors { get; } =
            state
                .Settings.Concat(state.FormerSecrets)
                .Where(setting => setting.IsSecret)
                .GroupBy(setting => setting.Application, setting => setting.Value)
                .ToDictionary(secrets => secrets.Key, secrets => new Redactor(secrets));
    }
}

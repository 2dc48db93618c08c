using System.Text.Json;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Settings;

/// <summary>Stores the settings twice, because they cannot be rebuilt from guests or peers as other state can.</summary>
internal sealed class SettingsFile(DataFolder folder, TimeProvider clock)
{
    private const int Format = 1;
    private const string BackupName = "settings-backup.json";

    private readonly RepeatingFile<SettingsState> _main = folder.Open(
        "settings.json",
        SettingsJson.Default.SettingsState,
        Format,
        clock
    );
    private readonly RepeatingFile<SettingsState> _backup = folder.Open(
        BackupName,
        SettingsJson.Default.SettingsState,
        Format,
        clock
    );

    /// <summary>The path of the damaged backup if both copies were lost; otherwise null.</summary>
    public string? DamagedBackup =>
        folder.Health.SetAside.FirstOrDefault(path => path.StartsWith(folder.File(BackupName), StringComparison.Ordinal));

    /// <summary>Reads the settings, and restores them from the backup if necessary.</summary>
    /// <exception cref="NewerStateException">A newer daemon wrote the file.</exception>
    public SettingsState Load()
    {
        if (_main.Load(Read) is { } state)
            return state;
        if (_backup.Load(Read) is not { } restored)
            return new SettingsState(Format, [], []);
        _main.SaveSoon(restored);
        return restored;
    }

    /// <summary>Replaces the settings durably.</summary>
    /// <exception cref="IOException">The disk is full or failed; nothing has changed.</exception>
    public void Save(SettingsState state)
    {
        _main.Save(state);
        _backup.SaveSoon(state);
    }

    /// <summary>Replaces the settings, now or as soon as the disk accepts it.</summary>
    public void SaveSoon(SettingsState state)
    {
        _main.SaveSoon(state);
        _backup.SaveSoon(state);
    }

    private static SettingsState? Read(StateFile<SettingsState> file)
    {
        try
        {
            SettingsState? state = file.Load();
            bool hasDuplicates =
                state?.Settings.CountBy(setting => (setting.Application, setting.Name)).Any(name => name.Value > 1) == true
                || state?.Gateways?.CountBy(gateway => gateway.Application).Any(name => name.Value > 1) == true;
            return hasDuplicates ? throw new InvalidDataException("It has the same setting twice.") : state;
        }
        catch (JsonException)
        {
            // The parser's message can quote the file, and would be logged.
            throw new InvalidDataException("It is malformed.");
        }
    }
}

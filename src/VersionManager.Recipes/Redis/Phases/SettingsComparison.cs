using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Warns of each difference in the settings, and refuses an upgrade that weakens one without asking for it.</summary>
internal sealed partial class SettingsComparison(ServerPair servers)
{
    private readonly SettingsCopy _settings = new(servers);
    private readonly Server _target = servers.Target;
    private readonly List<string> _defaults = [];

    // The coordinator shows the warnings of all members as its own.
    private string Where => servers.Options.Cutover.Members.Length > 1 ? $" at {servers.Hook["VM_ADDRESS"]}:{_target.Port}" : "";

    public void Run()
    {
        foreach (string warning in _settings.Names.Select(Compare).OfType<string>())
            servers.Hook.Warn(warning);
        if (_defaults.Count > 0)
            servers.Hook.Warn($"Defaults change: {string.Join("; ", _defaults)}.");
    }

    private static string Show(string name, string value) => Secret().IsMatch(name) ? "(hidden)" : Words.Quote(value);

    [GeneratedRegex("pass|auth$|secret")]
    private static partial Regex Secret();

    private string? Compare(string name)
    {
        (SettingsCopy.Side before, SettingsCopy.Side after) = (_settings.Before, _settings.After);
        string old = Show(name, before.Values[name]);
        if (!after.Values.TryGetValue(name, out string? value))
            return before.WasChanged(name) || before.Stated.ContainsKey(name)
                ? $"{name} {old} is dropped, because {_target.Label} has no such setting."
                : null;
        if (value == before.Values[name])
            return null;
        string next = Show(name, value);
        if (_settings.IsCarried(name))
            return _target.State.IsSupervised
                ? $"{name} stays {old}, although {_target.Label} has {next}. The value is copied{Where}."
                : $"{name} stays {old}, but only until {_target.Label} restarts with {next}: "
                    + "its release cannot keep copied settings.";
        // Going back is not refused for what the older release configures.
        if (_target.IsOwn && !after.Stated.ContainsKey(name) && IsWeaker(name, before.Values[name], value))
            throw new HookException(
                $"{name} would change from {old} to {next}. "
                    + $"State the value that you want in the configuration of {_target.Label}."
            );
        if (!SettingsCopy.ChangedDefaults().IsMatch(name) || before.Stated.ContainsKey(name) || after.Stated.ContainsKey(name))
            return $"{name} changes from {old} to {next}.";
        _defaults.Add($"{name} {old} to {next}");
        return null;
    }

    // Whether the change weakens access or durability, or removes something that clients use.
    private bool IsWeaker(string name, string old, string next) =>
        name switch
        {
            "databases" or "cluster-databases" => Words.Number(next) < Words.Number(old),
            "appendonly" or "rdbchecksum" or "tls-replication" or "tls-cluster" => old == "yes",
            "tls-port" => old != "0",
            "tls-auth-clients" or "tls-protocols" or "tls-ciphers" or "tls-ciphersuites" => _settings.Before.Values["tls-port"]
                != "0"
                && _settings.After.Values["tls-port"] != "0",
            _ => name.StartsWith("enable-", StringComparison.Ordinal) && (old == "no" || next == "yes"),
        };
}

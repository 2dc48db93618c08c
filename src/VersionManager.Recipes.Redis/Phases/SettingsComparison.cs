using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Warns of each difference in the settings, and refuses an upgrade that weakens one without asking for it.</summary>
/// <param name="settings">Those of both servers.</param>
/// <param name="target">Its label.</param>
/// <param name="member">The target's address, if there are several: the coordinator shows all warnings as its own.</param>
internal sealed partial class SettingsComparison(SettingsFacts settings, string target, string? member)
{
    public static readonly Rule SettingWeakened = Rule.Refusal(
        "{setting} would change from {old} to {new}.",
        "State the value that you want in the configuration of {target}."
    );
    public static readonly Rule SettingDropped = Rule.Warning(
        Harm.None,
        "{setting} {old} is dropped, because {target} has no such setting."
    );
    public static readonly Rule ProtectiveSettingDropped = Rule.Warning(
        Harm.Access,
        "{setting} {old} affects access or durability, but {target} has no such setting.",
        "If the server can do without it, restart the active version without it."
    );
    public static readonly Rule SettingCopied = Rule.Fact(
        PlanTopic.Copy,
        "The setting {setting} stays {old}{where}, although {target} has {new}."
    );
    public static readonly Rule SettingCopiedUntilRestart = Rule.Warning(
        Harm.None,
        "{setting} stays {old}, but only until {target} restarts with {new}: its release cannot keep copied settings."
    );
    public static readonly Rule SettingChanges = Rule.Warning(Harm.None, "{setting} changes from {old} to {new}.");
    public static readonly Rule DefaultsChange = Rule.Fact(PlanTopic.Copy, "Defaults change: {settings}.");

    public List<Finding> Check()
    {
        List<string> defaults = [];
        List<Finding> findings = [.. settings.Names.Select(name => Compare(name, defaults)).OfType<Finding>()];
        // A plan shortens long lines, and omits a topic's last ones if there are many.
        return [.. defaults.Chunk(3).Select(some => DefaultsChange.Of(string.Join("; ", some))), .. findings];
    }

    private static string Show(string name, string value) => Secret().IsMatch(name) ? "(hidden)" : Words.Quote(value);

    [GeneratedRegex("pass|auth$|secret")]
    private static partial Regex Secret();

    private Finding? Compare(string name, List<string> defaults)
    {
        (ServerSettings before, ServerSettings after) = (settings.Before, settings.After);
        string old = Show(name, before.Values[name]);
        if (!after.Values.TryGetValue(name, out string? value))
        {
            Rule rule = settings.IsUpgrade && SettingNames.Protective().IsMatch(name) ? ProtectiveSettingDropped : SettingDropped;
            return before.WasChanged(name) || before.Stated.ContainsKey(name) ? rule.Of(name, old, target) : null;
        }
        if (value == before.Values[name])
            return null;
        string next = Show(name, value);
        if (settings.IsCarried(name))
            return settings.IsSupervised
                ? SettingCopied.Of(name, old, member is null ? "" : $" at {member}", target, next)
                : SettingCopiedUntilRestart.Of(name, old, target, next);
        // Going back is not refused for what the older release configures.
        if (settings.IsUpgrade && !after.Stated.ContainsKey(name) && IsWeaker(name, before.Values[name], value))
            return SettingWeakened.Of(name, old, next, target);
        if (!SettingsFacts.ChangedDefaults().IsMatch(name) || before.Stated.ContainsKey(name) || after.Stated.ContainsKey(name))
            return SettingChanges.Of(name, old, next);
        // This default decides what new users may access.
        if (name == "acl-pubsub-default")
            return SettingChanges.Of(name, old, next);
        defaults.Add($"{name} {old} to {next}");
        return null;
    }

    // Whether the change weakens access or durability, or removes something that clients use.
    private bool IsWeaker(string name, string old, string next) =>
        name switch
        {
            "databases" or "cluster-databases" => Words.Number(next) < Words.Number(old),
            "appendonly" or "rdbchecksum" or "tls-replication" or "tls-cluster" => old == "yes",
            "tls-port" => old != "0",
            "unixsocketperm" => old is [.., '2' or '3' or '6' or '7', _],
            "unixsocketgroup" => true,
            "tls-auth-clients" or "tls-protocols" or "tls-ciphers" or "tls-ciphersuites" => settings.Before.Values["tls-port"]
                != "0"
                && settings.After.Values["tls-port"] != "0",
            _ => name.StartsWith("enable-", StringComparison.Ordinal) && (old == "no" || next == "yes"),
        };
}

using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>Warns of each setting that differs, and refuses unstated changes that drop a protection.</summary>
internal static partial class SettingsComparison
{
    public static readonly Rule SettingChanges = Rule.Warning(
        Harm.None,
        "--{flag} is {before} in version {source} and {after} in version {target}."
    );
    public static readonly Rule DefaultsChange = Rule.Fact(PlanTopic.Copy, "Defaults change: --{flag} {before} to {after}.");

    public static readonly Rule ProtectionDropped = Rule.Refusal(
        "The switch would weaken access or durability, or change the meaning of data.",
        "{changes}"
    );
    public static readonly Rule ListenerOpened = Rule.Refusal(
        "Version {source} listens only at {urls}, but version {target} admits other hosts.",
        "State {variable}."
    );
    public static readonly Rule ListenerOpenedByRollback = Rule.Warning(Harm.Access, ListenerOpened.Text);
    public static readonly Rule ListenerClosed = Rule.Warning(
        Harm.Access,
        "Other hosts reach version {source}, but version {target} admits only local clients.",
        "Start it with ETCD_LISTEN_CLIENT_URLS={url}."
    );

    public static IEnumerable<Finding> Decide(ReleaseFacts releases, Settings source, Settings target)
    {
        (string from, string to) = (releases.Source.Version, releases.Target.Version);
        const string Clients = "listen-client-urls";
        if (releases.IsForward && !IsLocal(source, Clients) && IsLocalByDefault(target, Clients))
            yield return ListenerClosed.Of(from, to, target[Clients]!.Replace(Options.Loopback, "0.0.0.0"));
        // The recipe that keeps clients local does the same with a single member's peer port.
        bool OpensUnasked(string flag) =>
            IsLocal(source, flag) && target.OriginOf(flag) != Settings.Stated && !IsLocalByDefault(target, Clients);
        foreach (string flag in new[] { Clients, "listen-peer-urls" }.Where(OpensUnasked))
        {
            yield return releases.IsForward
                ? ListenerOpened.Of(from, source[flag], to, Settings.VariableOf(flag))
                : ListenerOpenedByRollback.Of(from, source[flag], to);
        }
        string refused = "";
        foreach (string name in source.Names.Union(target.Names))
        {
            if (SetByRecipe().IsMatch(name) || !Differs(source, target, name))
                continue;
            Finding change = SettingChanges.Of(name, Show(source, name), from, Show(target, name), to);
            yield return IsHarmlessDefault(source, target, name)
                ? DefaultsChange.Of(name, Show(source, name), Show(target, name))
                : change;
            if (IsUnsafe(source, target, name))
            {
                refused += target[name] is null
                    ? $" {change.Message} Restart version {from} without it first."
                    : $" {change.Message} Start version {to} with {Settings.VariableOf(name)} set to the value that you want.";
            }
            else if (releases.IsForward && IsUnsafe(target, source, name))
                yield return ReleaseFacts.NoRollback.Of(from, $"does not state --{name}");
        }
        if (refused != "")
            yield return ProtectionDropped.Of(refused[1..]);
    }

    private static bool IsHarmlessDefault(Settings source, Settings target, string name) =>
        source.OriginOf(name) == Settings.Default
        && target.OriginOf(name) == Settings.Default
        && !(DataProtection().IsMatch(name) || TlsRule().IsMatch(name))
        && name.Split('-')[0] is not ("auth" or "auto" or "bcrypt" or "cors" or "enable" or "host" or "unsafe");

    private static bool IsLocalByDefault(Settings side, string flag) =>
        side.OriginOf(flag) == Settings.Default && side[flag]!.Contains(Options.Loopback, StringComparison.Ordinal);

    private static bool IsLocal(Settings side, string flag) =>
        side.OriginOf(flag) == Settings.Stated
            ? side[flag]!.Split(',').All(url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.IsLoopback)
            : IsLocalByDefault(side, flag);

    private static string? Normal(Settings side, string name) =>
        (name, side[name]) switch
        {
            ("quota-backend-bytes", "0") => "2147483648",
            ("host-whitelist", "") => "*",
            (_, "1" or "t" or "T" or "TRUE" or "True") when Switch().IsMatch(name) => "true",
            (_, "0" or "f" or "F" or "FALSE" or "False") when Switch().IsMatch(name) => "false",
            _ => side[name],
        };

    private static string Show(Settings side, string name) =>
        Normal(side, name) is string value ? $"'{value}'"
        : side.IsComplete ? "not available"
        : "unknown";

    private static bool Differs(Settings source, Settings target, string name)
    {
        string?[] origins = [source.OriginOf(name), target.OriginOf(name)];
        if (Normal(source, name) is not string before || Normal(target, name) is not string after)
            return origins.Contains(Settings.Stated);
        if (name == "auth-token" && origins.Contains(Settings.Observed))
            return before.Split(',')[0] != after.Split(',')[0];
        if (name is "cors" or "host-whitelist" && (before == "a list" || after == "a list"))
            return before is "" or "*" || after is "" or "*";
        return before != after;
    }

    private static bool IsUnsafe(Settings from, Settings to, string name)
    {
        if (to.OriginOf(name) == Settings.Stated || from.OriginOf(name) is null or Settings.Default)
            return false;
        if (to[name] is null && !to.IsComplete)
            return false;
        (string before, string after) = (Normal(from, name)!, Normal(to, name) ?? "");
        return name switch
        {
            "host-whitelist" => before != "*" && after is "" or "*",
            "cors" => before is not ("" or "*") && after == "*",
            "enable-v2" => from.OriginOf(name) == Settings.Stated && before == "false" && after == "true",
            "bcrypt-cost" => Number(before, 0) > Number(after, 10),
            "auth-token-ttl" => Number(before, 0) < Number(after, 300),
            "auto-compaction-mode" => to["auto-compaction-retention"] is not (null or "" or "0"),
            _ => (DataProtection().IsMatch(name) || TlsRule().IsMatch(name)) && before is not ("false" or "0" or "0s" or ""),
        };
    }

    private static long Number(string text, long fallback) => long.TryParse(text, out long number) ? number : fallback;

    [GeneratedRegex("^(name|data-dir|wal-dir|listen-(client|peer)-urls|.*advertise-.*-urls|initial-cluster.*|discovery.*)$")]
    private static partial Regex SetByRecipe();

    [GeneratedRegex("^(enable-|unsafe-|strict-)|-(check|checkpoint|cert-auth)$")]
    private static partial Regex Switch();

    [GeneratedRegex("^experimental-(enable-v2v3|enable-lease-checkpoint.*|.*corrupt-check.*|compact-hash-check-enabled)$")]
    private static partial Regex DataProtection();

    [GeneratedRegex("(cert-auth|cert-file|ca-file|crl-file|allowed-cn|allowed-hostname|cipher-suites|tls-min-version)$")]
    private static partial Regex TlsRule();
}

using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Configuration;

/// <summary>Warns of each setting that differs, and refuses unstated changes that drop a protection.</summary>
internal static partial class SettingsComparison
{
    public static void Run(Hook hook, Settings source, Settings target)
    {
        var cutover = new Cutover(hook);
        string refused = "";
        foreach (string name in source.Names.Union(target.Names))
        {
            if (SetByRecipe().IsMatch(name) || !Differs(source, target, name))
                continue;
            string change =
                $"--{name} is {Show(source, name)} in version {cutover.From} and {Show(target, name)} in version {cutover.To}.";
            hook.Warn(change);
            if (IsUnsafe(source, target, name))
            {
                refused += target[name] is null
                    ? $" {change} Restart version {cutover.From} without it first."
                    : $" {change} Start version {cutover.To} with {Settings.VariableOf(name)} set to the value that you want.";
            }
            else if (cutover.IsForward && IsUnsafe(target, source, name))
                hook.Warn($"The way back will be refused, because version {cutover.From} does not state --{name}.");
        }
        if (refused != "")
            throw new HookException($"The switch would weaken access or durability, or change the meaning of data.{refused}");
    }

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

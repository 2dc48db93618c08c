using System.Text.RegularExpressions;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Instance;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Changes the raw text of configuration files. Other lines keep their bytes.</summary>
internal static partial class ConfigEdits
{
    public const string GuardName = "taken-over-by-versionmanager";
    private const string Guard = GuardName + " \"This server must not start. See Export-AppVersion.\"";
    private const string SparePortComment = "# Until VersionManager has finished the export:";

    public static string Join(IEnumerable<string> lines) => string.Concat(lines.Select(line => $"{line}\n"));

    public static string Append(string raw, params IEnumerable<string> lines) =>
        (raw is [] or [.., '\n'] ? raw : $"{raw}\n") + Join(lines);

    /// <summary>Without a unit to hold back, an unknown directive keeps an init script from starting a second server.</summary>
    public static string WithGuard(string raw, bool isOn) =>
        isOn ? Append(WithGuard(raw, false), Guard) : Keep(raw, name => name != GuardName);

    /// <summary>Has the server of an export start beside the guest, where no client finds it.</summary>
    public static string WithSparePort(string raw, int port) =>
        Append(WithoutSparePort(raw), SparePortComment, $"port {port}", $"bind {Binding.Loopback}");

    public static string WithoutSparePort(string raw) => SparePortLines().Replace(raw, "");

    public static string WithoutUsers(string raw) => Edit(raw, (name, line) => name == "user" ? $"# {line}" : line);

    /// <summary>Returns null unless the role, which a guest has written, is just the arguments of REPLICAOF.</summary>
    public static string? WithRole(string raw, string role) =>
        RoleArguments().Match(role.Replace("\"", "").TrimEnd('\n')) is { Success: true } match
            ? Append(Keep(raw, name => name is not ("replicaof" or "slaveof")), $"replicaof {match.Value}")
            : null;

    /// <summary>Sentinel's state without the lines that tie it to a host or a guest.</summary>
    public static string PortableSentinel(string raw, bool bindsAll = false) => Edit(raw, (name, line) => Launcher.IsForHosts(
                name
            )
                ? ""
            : bindsAll && name == "bind" ? "bind *\n"
            : line);

    /// <summary>Replaces a wildcard with the imported addresses. Those of IPv6 are optional, as in the stock file.</summary>
    public static string WithImportedBind(string raw, ImportedListeners listeners, int port)
    {
        string[] words =
        [
            .. listeners.At(port).Select(address => $"{address}").Select(word => word.Contains(':') ? $"-{word}" : word),
        ];
        if (words is [] || !Bind.IsWildcard(HostConfig.Parse(raw)["bind"] ?? "*"))
            return raw;
        return Append(Keep(raw, name => name != "bind"), $"bind {string.Join(' ', words)}");
    }

    /// <summary>The guest's state, with the paths, addresses and comments of the host's file.</summary>
    public static string ReturnedSentinel(string host, string guest)
    {
        return Append(Keep(host, IsOfHost)) + Keep(guest, name => !IsOfHost(name));

        static bool IsOfHost(string name) => Launcher.IsForHosts(name) || name is "bind" or ['#', ..];
    }

    private static string Keep(string raw, Func<string, bool> isKept) => Edit(raw, (name, line) => isKept(name) ? line : "");

    private static string Edit(string raw, Func<string, string, string> edit) =>
        Line().Replace(raw, line => edit(line.Groups[1].Value.ToLowerInvariant(), line.Value));

    [GeneratedRegex(@"[ \t]*([^ \t\r\n]*).*\n?")]
    private static partial Regex Line();

    [GeneratedRegex($"{SparePortComment}\nport [0-9]+\nbind [0-9.]+\n")]
    private static partial Regex SparePortLines();

    [GeneratedRegex("^[a-zA-Z0-9.:_-]+ [a-zA-Z0-9]+$")]
    private static partial Regex RoleArguments();
}

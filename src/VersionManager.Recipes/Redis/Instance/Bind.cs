using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>
/// Judges the release's bind. A guest's server listens either on loopback, which only the node's programs and the other version
/// reach, or on an address that stands for all of the node's.
/// </summary>
internal sealed partial class Bind(Options options)
{
    public const string StockWarning =
        "With a password, 'bind 127.0.0.1 -::1' admits other hosts. State 'bind *', or 'bind 127.0.0.1' to bar them.";

    private readonly string? _stated = options.Config["bind"];

    public bool IsLoopback => Loopback().IsMatch(_stated ?? "");

    /// <summary>Earlier recipes opened a server with the distributions' lines and a password, and scripts rely on that.</summary>
    public bool IsStock => _stated == "127.0.0.1 -::1" && options.Config.IsOn("protected-mode", false) && !IsExact && HasPassword;

    public bool IsLocal => options.Hook["VM_LOOPBACK_CLIENTS"] is not null && IsLoopback && !IsStock;

    private bool IsExact => options.Hook.Choice("REDIS_BIND", "auto", "auto", "exact") == "exact";

    private bool HasPassword => !DeclaredUsers.IsOpen(new DeclaredUsers(options).All()["default"]);

    /// <summary>The directives that decide who can connect.</summary>
    public IEnumerable<string> Directives()
    {
        bool hasIpv6 = _stated?.Contains("::", StringComparison.Ordinal) ?? true;
        if (IsLocal)
            // The other version does not connect from a loopback address.
            return [hasIpv6 ? "bind 127.0.0.1 -::1" : "bind 127.0.0.1", HasPassword ? "" : "protected-mode no"];
        // Protected mode admits only the guest's own programs.
        bool isProtected = IsLoopback && options.Config.IsOn("protected-mode", true) && !HasPassword;
        if (IsStock)
            options.Hook.Print(StockWarning);
        else if (!IsWildcard(_stated ?? "") && !isProtected)
            throw new HookException(
                $"'bind {_stated}' cannot be kept: a guest's port is open at every address of its node, also to other hosts. "
                    + "Set REDIS_PASSWORD or restrict the port in the host's firewall, and then replace the line with 'bind *'. "
                    + "For local clients only, use 'bind 127.0.0.1' and -LoopbackClients."
            );
        return [IsExact && !hasIpv6 ? "bind *" : "bind * -::*"];
    }

    /// <summary>Refuses an upgrade that changes who can connect without asking for it.</summary>
    public void Compare(Server source, Server target)
    {
        string next = target["bind"];
        bool opens = IsWildcard(next);
        if (opens == IsWildcard(source["bind"]))
            return;
        // Earlier recipes ignored the line.
        if (target.IsOwn && !opens && !IsExact)
            throw new HookException(
                $"With 'bind {next}', other hosts would no longer reach {target.Label}. "
                    + "State 'bind *', or set REDIS_BIND to exact if you want that."
            );
        if (target.IsOwn && opens && (_stated is null || !IsWildcard(_stated)))
            throw new HookException(
                $"Only local clients reach {source.Label}, but other hosts would reach {target.Label}. "
                    + "State 'bind 127.0.0.1' or 'bind *' in its configuration."
            );
        options.Hook.Warn($"Other hosts can {(opens ? "now" : "no longer")} connect, because {target.Label} has 'bind {next}'.");
    }

    private static bool IsWildcard(string addresses) =>
        addresses.Split(' ').Any(word => word.TrimStart('-') is "" or "*" or "0.0.0.0");

    [GeneratedRegex(@"^(-?(127\.[0-9.]+|::1|localhost)( |$))+$")]
    private static partial Regex Loopback();
}

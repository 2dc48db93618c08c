using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>
/// Judges the release's bind. A guest's server listens either on loopback, which only the node's programs and the other version
/// reach, or on an address that stands for all of the node's.
/// </summary>
internal sealed partial record Bind(
    string? Stated,
    string? ProtectedMode,
    bool IsExact,
    bool HasPassword,
    bool HasLoopbackClients
)
{
    public static readonly Rule UnsupportedBind = Rule.Refusal(
        "'bind {addresses}' cannot be kept: a guest's port is open at every address of its node, also to other hosts.",
        "Restrict the port in the host's firewall, and then replace the line with 'bind *'. "
            + "For local clients only, use 'bind 127.0.0.1' and -LoopbackClients."
    );
    public static readonly Rule BindCloses = Rule.Refusal(
        "Other hosts would no longer reach {target}.",
        $"{ToOpen} For local clients only, state 'bind 127.0.0.1', and set REDIS_BIND to exact."
    );
    public static readonly Rule BindOpens = Rule.Refusal(
        "Only local clients reach {source}, but other hosts would reach {target}.",
        "State 'bind 127.0.0.1' or 'bind *' in its configuration."
    );
    public static readonly Rule BindChanges = Rule.Warning(
        Harm.None,
        "Other hosts can {now} connect, because {target} has 'bind {addresses}'."
    );
    public static readonly Rule BindOpensByRollback = Rule.Warning(Harm.Access, BindOpens.Text);
    public static readonly Rule StockBind = Rule.Warning(
        Harm.None,
        "Without a password, protected mode admits only the node's own programs.",
        ToOpen
    );

    private const string ToOpen = "To admit other hosts, state 'bind *', and set REDIS_PASSWORD or 'protected-mode no'.";

    public bool IsLoopback => Loopback().IsMatch(Stated ?? "");

    /// <summary>Protected mode would also bar the other version, so the server listens only on loopback in its place.</summary>
    public bool IsLocal => HasLoopbackClients && (IsLoopback || IsProtected);

    private bool IsProtected => ProtectedMode is null or "yes" && !HasPassword;

    public static Bind Of(Options options) =>
        new(
            options.Config["bind"],
            options.Config["protected-mode"]?.ToLowerInvariant(),
            Variables.BindMode.Text(options.Hook) == "exact",
            new DeclaredUsers(options).HasPassword,
            options.Hook["VM_LOOPBACK_CLIENTS"] is not null
        );

    /// <summary>The server takes a bind that CONFIG REWRITE has saved literally.</summary>
    public static bool ListensLocally(Options options) =>
        StateFolder.ReadSettings(options.Own.Carried).TryGetValue("bind", out string? saved)
            ? Of(options) with { Stated = saved } is { HasLoopbackClients: true, IsLoopback: true }
            : Of(options).IsLocal;

    public static bool IsWildcard(string addresses) =>
        addresses.Split(' ').Any(word => word.TrimStart('-') is "" or "*" or "0.0.0.0");

    public IEnumerable<Finding> Check()
    {
        if (IsWildcard(Stated ?? ""))
            return StockBind.When(IsLocal);
        // Without loopback clients, protected mode admits only the guest's own programs.
        return UnsupportedBind.When(!IsLoopback || !(HasLoopbackClients || IsProtected), Stated);
    }

    /// <summary>The directives that decide who can connect, unless <see cref="Check"/> refuses.</summary>
    public IEnumerable<string> Directives()
    {
        bool hasIpv6 = Stated?.Contains("::", StringComparison.Ordinal) ?? true;
        if (IsLocal)
            // The other version does not connect from a loopback address.
            return [hasIpv6 ? "bind 127.0.0.1 -::1" : "bind 127.0.0.1", HasPassword ? "" : "protected-mode no"];
        bool isOpenToIpv6 = Stated?.Split(' ').Any(word => word.Contains(':') && word.TrimStart('-') != "::1") ?? true;
        return
        [
            isOpenToIpv6 ? "bind * -::*"
            : hasIpv6 ? "bind * -::1"
            : "bind *",
        ];
    }

    /// <summary>Refuses an upgrade that changes who can connect without asking for it.</summary>
    public IEnumerable<Finding> Compare(string source, string before, string target, string after, bool isUpgrade)
    {
        bool opens = IsWildcard(after);
        if (opens == IsWildcard(before))
            return [];
        if (opens && !isUpgrade)
            return [BindOpensByRollback.Of(source, target)];
        if (opens && (Stated is null || !IsWildcard(Stated)))
            return [BindOpens.Of(source, target)];
        // Earlier recipes opened a server despite its configuration, so the same lines do not ask for the change.
        if (!opens && isUpgrade && !(IsExact && IsLoopback))
            return [BindCloses.Of(target)];
        return [BindChanges.Of(opens ? "now" : "no longer", target, after)];
    }

    [GeneratedRegex(@"^(-?(127\.[0-9.]+|::1|localhost)( |$))+$")]
    private static partial Regex Loopback();
}

using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>The variables of the export that ends an upgrade, and gives the new version the imported service's place.</summary>
public static class InPlaceExport
{
    /// <summary>Lines of a recipe's own for the upgrade's result.</summary>
    public const string Notes = "EXPORT_NOTES";

    // Tells the daemon to hold the clients of Unix sockets. See docs/internals/recipes.md, "Host scripts".
    private const string SocketHold = "EXPORT_SOCKET_HOLD";

    private const string Request = "EXPORT_IN_PLACE";

    /// <summary>Only Invoke-DatabaseUpgrade asks. Its release has the host's configuration, which still applies.</summary>
    public static bool IsAsked(Hook hook) => hook[Request] is not null;

    /// <summary>Adds the variables that every export passes to its later phases.</summary>
    public static HostPlan Complete(HostPlan plan, Hook hook)
    {
        Dictionary<string, string> variables = new(plan.Variables ?? new Dictionary<string, string>());
        // Patroni connects to the socket before it promotes its server, and so would wait for itself.
        if (plan.Unit is not null && hook["IMPORTED_PATRONI"] is null && !HasStickySocket(hook))
            variables[SocketHold] = "hidden";
        if (IsAsked(hook))
            variables[Request] = "1";
        return plan with { Variables = variables };
    }

    /// <summary>Says where the data is and what is left for the operator, unless the recipe has.</summary>
    public static HostPlan Advise(HostPlan plan, Hook hook, Step[] steps)
    {
        if (!IsAsked(hook) || plan.Variables!.ContainsKey("EXPORTED_DATA") || hook["ORIGIN_DATA"] is not string origin)
            return plan;
        Dictionary<string, string> variables = new(plan.Variables)
        {
            ["EXPORTED_DATA"] = plan.State is [string data, ..] ? data : origin,
        };
        List<string?> lines =
        [
            variables.GetValueOrDefault(Notes),
            .. steps.OfType<SetUnitProgram>().Select(step => step.Description),
        ];
        if (hook["VM_VERSION"] != hook["VM_ORIGIN_VERSION"])
        {
            string aside = $"{origin}.{hook["VM_ORIGIN_VERSION"]}";
            string old = variables["EXPORT_OLD_DATA"] = plan.SetAside == true || HostFiles.Exists(aside) ? aside : origin;
            if (hook["VM_ORIGIN_UNIT"] is string unit && unit != plan.Unit)
                lines.Add($"{Systemd.FileOf(unit)}.d keeps the old unit from starting.");
            lines.Add($"Take a new backup. When you no longer need the old data, delete {old}");
        }
        variables["EXPORT_ADVICE"] = string.Join('\n', lines.Where(line => !string.IsNullOrEmpty(line)));
        return plan with { Variables = variables };
    }

    // In a folder such as /tmp, the server could not replace root's link to the listener that holds the clients.
    private static bool HasStickySocket(Hook hook) =>
        (hook["VM_SOCKETS"] ?? "")
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Any(socket => HostFiles.Status(Path.GetDirectoryName(socket))?.Permissions.HasFlag(UnixFileMode.StickyBit) == true);
}

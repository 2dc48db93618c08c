using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>What root reads in the node's data folder before an export gives up its rights.</summary>
public static class ExportedRelease
{
    private static string[] _importedPaths = [];

    /// <summary>Whether the steps have begun earlier, so that the new service's files are this export's.</summary>
    public static bool IsUnfinished { get; private set; }

    public static JsonNode Manifest { get; private set; } = new JsonObject();

    /// <summary>The version's folder on a granted disk; null for none.</summary>
    public static string? StateDisk { get; private set; }

    /// <summary>Whether a folder is at the imported server's data path, which the removal of that server deletes.</summary>
    public static bool HasImportedPath(string folder) => _importedPaths.Contains(folder);

    /// <summary>The step that comes first, and is undone last.</summary>
    public static InstallFile Marker(Hook hook) =>
        new($"{Host.NodeData}/recipes/exporting-{hook.Require("VM_APPLICATION")}-{hook.Require("VM_VERSION")}", "600", () => "");

    /// <summary>Opens the guest's folders, and changes to the release's user.</summary>
    public static void Enter(Hook hook)
    {
        string release = hook.Require("VM_PATH");
        _importedPaths = hook["VM_IMPORTED_PATHS"]?.Split(':') ?? [];
        StateDisk = hook["VM_STATE_DISK"];
        IsUnfinished = File.Exists(Marker(hook).File);
        Manifest = JsonNode.Parse(File.ReadAllText($"{release}/../release.json"))!;
        foreach (string folder in $"{release}:{hook["VM_HOST_STATE"]}".Split(':', StringSplitOptions.RemoveEmptyEntries))
            HostPath.AddGuestFolder(folder, isOpened: true);
        foreach (string folder in (hook["VM_SHARED"] ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries))
            HostPath.AddGuestFolder(folder, isOpened: false);
        Identity.Enter(Account.Find(hook["VM_USER"] ?? "root"));
    }

    /// <summary>The imported service's variables. The daemon gives them to a unit that replaces the imported one.</summary>
    public static Dictionary<string, string> CarriedVariables(Hook hook)
    {
        const string Prefix = "VM_CARRIED_";
        return hook
            .Variables.Where(variable => variable.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .ToDictionary(variable => variable.Key[Prefix.Length..], variable => variable.Value);
    }
}

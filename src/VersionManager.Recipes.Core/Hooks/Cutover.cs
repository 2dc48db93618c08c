namespace VersionManager.Recipes.Hooks;

/// <summary>What the daemon tells a hook about the cutover that it belongs to.</summary>
public sealed class Cutover(Hook hook)
{
    public string Id => hook.Require("VM_CUTOVER_ID");

    public string From => hook.Require("VM_MIGRATE_FROM");

    public string To => hook.Require("VM_MIGRATE_TO");

    public bool IsForward => hook["VM_DIRECTION"] == "forward";

    /// <summary>Whether the hook runs in the target's guest, and not in the source's.</summary>
    public bool RunsInTarget => hook["VM_VERSION"] == hook["VM_MIGRATE_TO"];

    public bool RunsInNewer => RunsInTarget == IsForward;

    public bool IsCommitted => hook["VM_OUTCOME"] == "committed";

    /// <summary>Whether the check has just passed for this cutover's plan.</summary>
    public bool IsChecked => hook["VM_CHECKED"] is not null;

    /// <summary>Whether the operator has asked the follow hook to copy everything to the older version again.</summary>
    public bool IsRebuild => hook["VM_REBUILD"] is not null;

    public bool IsShadow => hook["VM_SHADOW"] is not null;

    /// <summary>Whether a shadow goes on with its copy.</summary>
    public bool IsShadowReady => hook["VM_SHADOW_READY"] is not null;

    /// <summary>The addresses of the nodes that switch together.</summary>
    public string[] Members => (hook["VM_MEMBERS"] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
}

using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hosts;

/// <summary>Where an export puts a version's state folder. It only renames the folder, so the data stays on its disk.</summary>
/// <param name="State">The folder's present path.</param>
/// <param name="Mount">Its mount point.</param>
/// <param name="Target">Its path after the export.</param>
/// <param name="IsReachable">Whether the server's user can enter the target's parent.</param>
public sealed record ExportFolder(string State, string Mount, string Target, bool IsReachable)
{
    public static readonly Rule ImmovableData = Rule.Refusal(
        "The data cannot be renamed out of {mount}, which is a file system of its own.",
        $"Grant a disk with {FrontEnd.Current.GrantFolder}, and switch to a new version first."
    );

    public static readonly Rule UnreachableData = Rule.Refusal(
        "The data must stay on its disk, but {user} cannot enter {folder}."
    );

    /// <param name="state">The folder's present path.</param>
    /// <param name="name">Its name if it must move.</param>
    public static ExportFolder Observe(string state, string name)
    {
        string mount = Host.MountOf(state);
        string parent = mount == Host.MountOf("/var/lib") ? "/var/lib" : mount;
        string target = ExportedRelease.HasImportedPath(state)
            ? Choose(ExportedRelease.StateDisk ?? state, name, isWritable: false, parent)
            : Choose(state, name, HostFiles.CanWrite(state), parent);
        return new(state, mount, target, HostFiles.CanExecute(Path.GetDirectoryName(target)!));
    }

    /// <summary>A folder on a granted disk leaves the daemon's part of it. One that the operator brought stays.</summary>
    public static string Choose(string state, string name, bool isWritable, string parent) =>
        state.LastIndexOf("/vmproxy-state/", StringComparison.Ordinal) is >= 0 and var disk ? $"{state[..disk]}/{name}"
        : isWritable ? state
        : Path.Join(parent, name);

    public IEnumerable<Finding> Check(Account account) =>
        State != Target && State.StartsWith($"{Mount}/guests/", StringComparison.Ordinal) ? [ImmovableData.Of(Mount)]
        : !IsReachable ? [UnreachableData.Of(account.User, Path.GetDirectoryName(Target))]
        : HostRules.Plain(Target);
}

using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Hosts;

/// <summary>Changes the raw text of a server's existing configuration file. Root does so only if the service cannot.</summary>
/// <param name="File">The server names it, so it could be any of root's files.</param>
/// <param name="What">Completes "FILE gets"; null if a finding describes the change.</param>
/// <param name="Add">The change.</param>
/// <param name="Remove">Its undo, if there is one. It must leave any other text as it is.</param>
internal sealed record EditFile(string File, string? What, Func<string, string> Add, Func<string, string>? Remove = null) : Step
{
    public static readonly Rule ForeignFile = Rule.Refusal(
        "{file} must be changed, but {user} cannot write it, and nothing of root's says that it is this server's.",
        "If it is, give it to the group {group}."
    );

    /// <summary>The unit that runs the server, if any.</summary>
    public string? Unit { get; init; }

    /// <summary>Whether a text is the configuration of this very server, as one that names its data folder is.</summary>
    public Func<string, bool> IsOfServer { get; init; } = _ => false;

    public override string? Description => What is null ? null : $"{File} gets {What}.";

    public override string? UndoDescription => What is null ? null : $"{File} loses {What}.";

    public override IEnumerable<Finding> Check() =>
        !HostFiles.IsFile(File) || IsReplaceable(HostPath.Resolve(File)) || IsGivenByRoot()
            ? []
            : [ForeignFile.Of(File, Account.Current.User, Account.Current.Group)];

    public override void Apply() => Edit(Add, isChecked: true);

    public override void Undo() => Edit(Remove ?? (text => text), isChecked: false);

    // Root gives the service nothing by changing such a file for it.
    private static bool IsReplaceable(string real) =>
        Path.GetDirectoryName(real)! is var folder
        && (
            HostFiles.Status(real)?.Owner == Identity.ServiceUser
            || (HostFiles.CanWrite(folder) && HostFiles.Status(folder)?.Permissions.HasFlag(UnixFileMode.StickyBit) == false)
        );

    private bool IsGivenByRoot()
    {
        string real = Identity.AsRoot(() => HostPath.Resolve(File));
        // The first word after argv[]= is the program.
        IEnumerable<string> arguments = Unit is null ? [] : Systemd.Property(Unit, "ExecStart").Split(' ').Skip(4);
        return HostFiles.Status(real)?.Group == Identity.ServiceGroup
            || (File.EndsWith(".conf", StringComparison.Ordinal) && arguments.Any(word => word.Split('=')[^1] == File))
            || IsOfServer(HostFiles.Read(real));
    }

    private void Edit(Func<string, string> change, bool isChecked)
    {
        if (!HostFiles.IsFile(File))
            return;
        string real = HostPath.Resolve(File);
        string before = HostFiles.Read(real);
        string after = change(before);
        if (after == before)
            return;
        FileStatus status = HostFiles.Status(real)!;
        if (status.Owner == Identity.User && Identity.IsInGroup(status.Group) && HostFiles.CanWrite(Path.GetDirectoryName(real)!))
        {
            HostFiles.Write(real, after);
            return;
        }
        // The service could change its links between two checks, but not those that root follows.
        if (!IsReplaceable(real))
        {
            if (Identity.AsRoot(() => HostPath.Resolve(File)) != real || (isChecked && !IsGivenByRoot()))
                throw new Hooks.HookException($"{ForeignFile.Of(File, Account.Current.User, Account.Current.Group)}");
        }
        Identity.AsRoot(() => HostFiles.Write(real, after));
    }
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Makes the links to a version's tablespaces valid on the host. No table's file moves.</summary>
internal sealed class TablespaceExport(ExportedVersion version, Hook hook)
{
    public static readonly Rule HiddenTablespace = Rule.Refusal(
        "The host would not find the tablespace in {folder}.",
        "Move its contents and drop it, or share its folder under the same path and name it in POSTGRES_TABLESPACE_FOLDERS."
    );

    private readonly string[] _shared = Options.Folders(Variable.TablespaceFolders.Text(hook));

    private string Links => $"{version.HostData}/pg_tblspc";

    /// <summary>Where a folder is after the state folder has got another path, or null if it is not affected.</summary>
    public static string? Moved(string folder, string from, string to, string[] shared) =>
        folder.IsBelow(from) && !shared.Any(folder.IsAtOrBelow) ? to + folder[from.Length..] : null;

    /// <summary>The state folder is null if it does not move.</summary>
    public static Finding[] Judge(string folder, string? state, string[] shared, bool isOnHost) =>
        HiddenTablespace.When(!isOnHost && (state is null || Moved(folder, state, "", shared) is null), folder);

    public IEnumerable<Finding> Check() =>
        from link in Read()
        let isOnHost = HostFiles.IsFolder(link.Folder) && HostFiles.CanExecute(link.Folder)
        from finding in Judge(link.Folder, version.Imported is null ? version.State[0] : null, _shared, isOnHost)
        select finding;

    /// <summary>Whether the state folder has tablespaces, and so must move as a whole.</summary>
    public bool HasAnyInState() => Read().Any(link => Moved(link.Folder, version.State[0], "", _shared) is not null);

    /// <summary>The server must be stopped.</summary>
    public void Adopt(NewServer? server)
    {
        // The new path may be below the guest's, and this step may be repeated.
        if (StateOf(server) is string state)
            Relink(folder => Moved(folder, version.State[0], state, [.. _shared, state]));
        // A later version of the same number would take them for its own stale copies.
        foreach (string marker in Markers())
            HostFiles.Write(marker, "A server of the host uses these tablespaces.\n");
    }

    public void Revert(NewServer? server)
    {
        if (StateOf(server) is string state)
            Relink(folder => Moved(folder, state, version.State[0], _shared));
        HostFiles.Delete(Markers());
    }

    private string[] Markers() =>
        [
            .. from root in Read().Select(link => HostPaths.Parent(link.Folder)).Distinct()
            where HostRules.IsNormal(root)
            where _shared.Any(folder => root.StartsWith($"{folder}/{TablespaceRoots.Prefix}", StringComparison.Ordinal))
            select $"{root}/{TablespaceRoots.ExportedFile}",
        ];

    // The imported version's folders have the same paths on the host.
    private string? StateOf(NewServer? server) =>
        version.Imported is null && server is { MovesData: false } ? server.Data[..^version.Relative.Length] : null;

    private void Relink(Func<string, string?> move)
    {
        foreach ((string link, string folder) in Read())
        {
            if (move(folder) is string moved)
                HostFiles.Link(link, moved);
        }
    }

    private IEnumerable<(string Link, string Folder)> Read() =>
        from link in HostFiles.Entries(Links)
        let folder = HostFiles.LinkTarget(link)
        where folder is not null
        select (link, folder);
}

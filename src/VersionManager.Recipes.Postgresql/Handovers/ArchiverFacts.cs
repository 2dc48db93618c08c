using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>What archive_command names, also in a script or in pgBackRest's configuration.</summary>
/// <param name="Scripts">The programs, scripts and configuration files in the command.</param>
/// <param name="Folders">The folders to which the server can write, except data directories.</param>
/// <param name="IsIndirect">Whether the command leaves its folders to another file.</param>
internal sealed record ArchiverFacts(string[] Scripts, ArchiveFolder[] Folders, bool IsIndirect)
{
    public static ArchiverFacts Observe(string command)
    {
        string[] scripts =
        [
            .. Paths(command)
                .Where(path =>
                    IsProgram(path) || (HostFiles.IsFile(path) && Path.GetExtension(path) is ".sh" or ".py" or ".conf")
                ),
        ];
        string text = command + Grep("-Iv", @"^\s*#", scripts);
        if (text.Contains("pgbackrest", StringComparison.Ordinal))
        {
            string[] files =
            [
                "/etc/pgbackrest.conf",
                .. HostFiles.Entries("/etc/pgbackrest", "*.conf"),
                .. HostFiles.Entries("/etc/pgbackrest/conf.d", "*.conf"),
            ];
            text += " /var/lib/pgbackrest/ /var/log/pgbackrest/ /var/spool/pgbackrest/" + Grep("-h", @"^[^#]*-path\s*=", files);
        }
        IEnumerable<ArchiveFolder> folders =
            from path in Paths(text)
            let known = path.Split('%', '$')[0]
            let folder = (known == path && HostFiles.IsFolder(path) ? path : HostPaths.Parent(known)).TrimEnd('/')
            where !IsProgram(path) && HostFiles.IsFolder(folder) && HostFiles.CanWrite(folder)
            where !HostFiles.Exists($"{folder}/PG_VERSION")
            select new ArchiveFolder(folder, Names(command, path));
        return new(scripts, [.. folders.Distinct()], text != command);

        string Grep(string options, string pattern, string[] files) =>
            string.Concat(
                files.Select(file => "\n" + Host.Command("grep", options, pattern, file).TryText(TimeSpan.FromSeconds(30)))
            );
    }

    public static IEnumerable<string> Paths(string text) =>
        text.Split(" \t\n'\"<>=;&|()".ToCharArray()).Where(word => word is ['/', _, ..]).Distinct();

    /// <summary>A prefix of another path, such as that of the command's script, does not count.</summary>
    public static bool Names(string command, string path) => Paths(command).Contains(path);

    private static bool IsProgram(string path) => HostFiles.IsFile(path) && HostFiles.CanExecute(path);
}

internal sealed record ArchiveFolder(string Folder, bool IsInCommand);

using System.Text.RegularExpressions;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>An option file of a server.</summary>
/// <param name="Path">As its command line or another file names it.</param>
/// <param name="IsNamedByRoot">Whether only root's unit and files have led to it. The server could name any file.</param>
internal sealed record OptionFile(string Path, bool IsNamedByRoot);

/// <summary>Finds a server's option files, which none of MySQL's programs prints.</summary>
internal static partial class OptionFiles
{
    private const int MostFiles = 1000;

    /// <param name="arguments">The server's.</param>
    /// <param name="command">Its unit's ExecStart.</param>
    public static List<OptionFile> Find(string[] arguments, string command)
    {
        List<OptionFile> files =
        [
            .. from argument in arguments
            let named = NamedFile().Match(argument)
            where named.Success
            select new OptionFile(named.Groups[1].Value, command.Split([' ', '"', '\'']).Contains(argument)),
        ];
        if (
            !arguments.Any(argument =>
                argument.StartsWith("--defaults-file=", StringComparison.Ordinal) || argument == "--no-defaults"
            )
        )
            files.AddRange(new("/etc/my.cnf", true), new("/etc/mysql/my.cnf", true));
        for (int index = 0; index < Math.Min(files.Count, MostFiles); index++)
            files.AddRange([.. IncludedBy(files[index]).ExceptBy(files.Select(file => file.Path), file => file.Path)]);
        return files.FindAll(file => HostFiles.IsFile(file.Path));
    }

    private static IEnumerable<OptionFile> IncludedBy(OptionFile file)
    {
        bool isRoots = file.IsNamedByRoot && HostFiles.IsFile(file.Path) && !Host.CanOthersReplace(file.Path);
        return from include in Include().Matches(HostFiles.IsFile(file.Path) ? HostFiles.ReadOrEmpty(file.Path) : "")
            let named = include.Groups["path"].Value.TrimEnd('/')
            from path in include.Groups["dir"].Success ? HostFiles.Entries(named, "*.cnf") : [named]
            select new OptionFile(path, isRoots && !Host.CanOthersReplace(path));
    }

    [GeneratedRegex("^--defaults-(?:extra-)?file=(/.*)")]
    private static partial Regex NamedFile();

    [GeneratedRegex(@"^[ \t]*!include(?<dir>dir)?[ \t]+(?<path>/[^\r\n]*?)[ \t\r]*$", RegexOptions.Multiline)]
    private static partial Regex Include();
}

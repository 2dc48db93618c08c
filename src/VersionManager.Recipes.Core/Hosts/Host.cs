using System.Collections.Immutable;
using VersionManager.Contracts.Findings;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>Runs the host's programs, with the rights that this process has.</summary>
public static class Host
{
    public const string NodeData = "/var/lib/vmproxy";

    public static readonly Rule ProgramOfGuests = Rule.Refusal(
        "Guests or other users can write to {program}, so the host must not run it.",
        "Install it in a folder of root, outside the state folders and shared folders."
    );

    private static readonly string SearchPath = Environment.GetEnvironmentVariable("PATH") ?? "/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>It gets none of this process's variables, which include secrets.</summary>
    public static Tool Command(string program, params IEnumerable<string> arguments) =>
        new(
            Locate(program) ?? program,
            [.. arguments],
            ImmutableDictionary<string, string>.Empty.Add("PATH", SearchPath).Add("LC_ALL", "C"),
            lines => lines.Count > 0 ? string.Join(' ', lines.TakeLast(5)) : null
        );

    /// <inheritdoc cref="Text"/>
    public static string Run(string program, params IEnumerable<string> arguments) => Command(program, arguments).Text();

    /// <summary>Returns the output as UTF-8, without its last line breaks.</summary>
    /// <exception cref="HookException">The program has failed.</exception>
    public static string Text(this Tool tool, TimeSpan? timeout = null) =>
        RawText.Decode(tool.Run(timeout: timeout)).TrimEnd('\n');

    /// <summary>Like <see cref="Text"/>, but returns null if the program fails.</summary>
    public static string? TryText(this Tool tool, TimeSpan? timeout = null)
    {
        try
        {
            return tool.Text(timeout);
        }
        catch (HookException)
        {
            return null;
        }
    }

    /// <summary>Finds a program in folders that are separated by colons; by default in PATH.</summary>
    public static string? Locate(string program, string? folders = null) =>
        (folders ?? SearchPath)
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, program))
            .FirstOrDefault(path => File.Exists(path) && FileSystemCalls.IsExecutable(path));

    /// <summary>For a program or library that a release names, before an export runs it.</summary>
    public static IEnumerable<Finding> CheckProgram(string path) =>
        HostPath.IsInGuestFolder(path)
        || HostPath.IsInGuestFolder(FileSystemCalls.Resolve(path))
        || (Identity.Service?.User == "root" && CanOthersReplace(path))
            ? [ProgramOfGuests.Of(path)]
            : [];

    /// <summary>Whoever can write to its folder could also replace a link, or create a missing file.</summary>
    public static bool CanOthersReplace(string path, bool trustsRootGroup = false) =>
        new[] { Path.GetDirectoryName(path), path }.Any(part =>
            Path.Exists(part) && !IsRoots(FileSystemCalls.Resolve(part), trustsRootGroup)
        );

    /// <summary>Whether nobody but root can change a file, or what its path leads to.</summary>
    public static bool IsRoots(string path, bool trustsRootGroup = false)
    {
        for (string? part = FileSystemCalls.Resolve(path); part is not null; part = Path.GetDirectoryName(part))
        {
            if (FileStatus.Read(part)?.IsRoots(trustsRootGroup) != true)
                return false;
        }
        return FileSystemCalls.Resolve(path) == path;
    }

    public static bool EnforcesSelinux => Files.ReadOrEmpty("/sys/fs/selinux/enforce") is ['1', ..];

    public static long AvailableMemory => MemoryStatus.AvailableBytes();

    public static string MountOf(string path) =>
        Identity.AsRoot(() => Run("findmnt", "--noheadings", "--output", "TARGET", "--target", path)).Split('\n')[^1];

    /// <summary>Whether a folder can be renamed away, and another one to its path.</summary>
    public static bool CanReplace(string folder, string other) =>
        MountOf(other) is var mount
        && mount == MountOf(Path.GetDirectoryName(folder)!)
        // The daemon removes its link to the active version's files, or its mount of them.
        && (
            !Path.Exists(folder)
            || HostFiles.LinkTarget(folder) is not null
            || mount == MountOf(folder)
            || HostFiles.IsSame(folder, other)
        );
}

using System.Globalization;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>What the kernel and systemd say about a process.</summary>
/// <param name="Id">Its id on the host.</param>
/// <param name="Program">The path from which it was started.</param>
/// <param name="IsReplaced">Whether that file has since been replaced or deleted.</param>
/// <param name="Folder">Its working directory.</param>
/// <param name="Arguments">Without the program's name. A server that sets its title overwrites them.</param>
/// <param name="Environment">Each as NAME=VALUE.</param>
/// <param name="Account">Its user and group.</param>
/// <param name="Unit">The system service whose main process it is, or null.</param>
internal sealed record HostProcess(
    int Id,
    string Program,
    bool IsReplaced,
    string Folder,
    string[] Arguments,
    string[] Environment,
    Account Account,
    string? Unit
)
{
    private const string Deleted = " (deleted)";

    /// <summary>The ids of the processes with this name, also those in guests.</summary>
    public static IEnumerable<int> Named(string name) =>
        from folder in Directory.GetDirectories("/proc")
        where Path.GetFileName(folder).All(char.IsAsciiDigit) && Files.ReadOrEmpty($"{folder}/comm") == name + "\n"
        select int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture);

    /// <exception cref="IOException">The process has exited.</exception>
    public static HostProcess Read(int id)
    {
        string program = Link("exe");
        bool isReplaced = program.EndsWith(Deleted, StringComparison.Ordinal);
        return new(
            id,
            isReplaced ? program[..^Deleted.Length] : program,
            isReplaced,
            Link("cwd"),
            [.. Strings("cmdline").Skip(1)],
            Strings("environ"),
            Account.Find(Host.Run("stat", "-c", "%u:%g", $"/proc/{id}")),
            Systemd.UnitOf(id) is { } unit && Systemd.MainProcess(unit) == id ? unit : null
        );

        string Link(string name) =>
            new FileInfo($"/proc/{id}/{name}").LinkTarget ?? throw new IOException($"Process {id} has exited.");

        string[] Strings(string name) => File.ReadAllText($"/proc/{id}/{name}").Split('\0')[..^1];
    }
}

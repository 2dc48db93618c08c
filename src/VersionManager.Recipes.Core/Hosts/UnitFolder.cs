using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hosts;

/// <summary>A path in a unit's ReadWritePaths, which an import shares with the guests.</summary>
/// <param name="Path">As the unit names it.</param>
/// <param name="IsSafe">Whether sharing it gives the server no more than the unit did, and only root can redirect it.</param>
public sealed partial record UnitFolder(string Path, bool IsSafe)
{
    public static readonly Rule UnitPathNotShared = Rule.Warning(
        Harm.WrongResult,
        "The server loses its unit's write access to {path}.",
        $"If it needs a folder there, {HostRules.ShareFolder}"
    );

    // Packages' units name these for data, logs and configuration, which the plan covers. Other servers use them too.
    private static readonly string[] OfPackages = ["redis", "valkey", "sentinel", "mysql", "postgresql", "etcd"];
    private static readonly string[] PackageParents = ["/var/lib", "/var/log", "/etc"];

    // A guest does not start without its shared folders, and a reboot or systemd-tmpfiles empties the first four.
    private static readonly string[] Unshared = ["/tmp", "/var/tmp", "/run", "/dev", "/proc", "/sys", "/etc", "/usr"];

    /// <summary>Needs the rights of the server's account.</summary>
    public static UnitFolder[] Observe(string unit, string program)
    {
        if (PathsOf("ReadWritePaths") is not [_, ..] writable)
            return [];
        string[] guarded = [program, .. PathsOf("ReadOnlyPaths"), .. PathsOf("InaccessiblePaths")];
        return [.. from path in writable where HostFiles.Exists(path) select new UnitFolder(path, IsSafe(path))];

        string[] PathsOf(string property) => Parse(Systemd.Property(unit, property));

        bool IsSafe(string path) =>
            Identity.User != 0
            && HostFiles.Status(path, followsLink: false) is { IsFolder: true }
            && Host.IsRoots(System.IO.Path.GetDirectoryName(path) ?? "/")
            && HostFiles.CanWrite($"{path}/.")
            && !guarded.Any(other => other.IsAtOrBelow(path));
    }

    /// <summary>Reads a list of paths as systemctl shows it.</summary>
    public static string[] Parse(string shown) =>
        [
            .. from Match word in Word().Matches(shown)
            let path = System.IO.Path.TrimEndingDirectorySeparator(word.Value.Trim('"').TrimStart('-', '+'))
            select path.IsAtOrBelow("/var/run") ? path["/var".Length..] : path,
        ];

    /// <summary>Adds a grant or a warning, unless the plan covers the path.</summary>
    public HostPlan AddTo(HostPlan plan, string application)
    {
        IReadOnlyList<FolderGrant> grants = plan.Folders ?? [];
        if (IsOfPackage() || grants.Any(grant => !grant.ReadOnly && Path.IsAtOrBelow(grant.HostPath)))
            return plan;
        IEnumerable<string> ofVersions = grants
            .Where(grant => grant.Kind != FolderKind.Shared)
            .Select(grant => grant.HostPath)
            .Concat(plan.State?.OfType<string>() ?? []);
        if (
            !IsSafe
            || HostRules.Plain(Path).Any()
            || Unshared.Any(Path.IsAtOrBelow)
            || ofVersions.Any(own => own.IsAtOrBelow(Path))
        )
            return plan.With([UnitPathNotShared.Of(Path, application)]);
        return plan with { Folders = [.. grants.Where(grant => grant.HostPath != Path), new(FolderKind.Shared, Path)] };
    }

    [GeneratedRegex("\"[^\"]*\"|[^ ]+")]
    private static partial Regex Word();

    // Each instance of a template unit has its own folder in /run.
    private bool IsOfPackage() =>
        OfPackages.Any(name =>
            Path.StartsWith($"/run/{name}", StringComparison.Ordinal) || PackageParents.Any(parent => Path == $"{parent}/{name}")
        );
}

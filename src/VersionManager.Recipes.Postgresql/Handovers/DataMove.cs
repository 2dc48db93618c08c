using System.Text.Json.Nodes;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Whether the host can run a version that was not imported, and where its state folder can go.</summary>
/// <param name="IsCustom">Whether the release has its own start command or an image.</param>
/// <param name="LinkedFiles">The links among the release's files that root would read.</param>
/// <param name="Major">Null if PG_VERSION is not a number.</param>
/// <param name="HasLinkedData">Whether there is a WAL folder.</param>
/// <param name="Bin">The folder of the host's programs.</param>
/// <param name="HasProgram">Whether the server is there.</param>
/// <param name="Places">The state folder, and then the paths that it could get, best first.</param>
internal sealed record DataMove(
    bool IsCustom,
    string[] LinkedFiles,
    string? Major,
    bool HasLinkedData,
    string Bin,
    bool HasProgram,
    Place[] Places
)
{
    public static readonly Rule UnexportableRelease = Rule.Refusal(
        "The recipe cannot export a release with its own start command, an image or a second state folder."
    );
    public static readonly Rule LinkInRelease = Rule.Refusal("The release's {file} is a link, which the recipe cannot export.");
    public static readonly Rule NoDataVersion = Rule.Refusal("The data directory has no valid PG_VERSION.");
    public static readonly Rule LinkedData = Rule.Refusal("The recipe cannot move a data directory with a separate WAL folder.");
    public static readonly Rule NoHostProgram = Rule.Refusal(
        "The host has no {folder}/postgres.",
        "Install PostgreSQL {major}, or set POSTGRES_BIN."
    );
    public static readonly Rule NoPlaceForData = Rule.Refusal(
        "The data is in {folder}, and no folder that {user} can reach is on the same file system."
    );

    /// <summary>The first place to which the state folder can be renamed, and which the user can reach.</summary>
    public string? Target => Places.FirstOrDefault(place => place.IsReachable && place.Mount == Places[0].Mount)?.Path;

    public static DataMove Observe(ExportedVersion version)
    {
        JsonNode manifest = ExportedRelease.Manifest;
        string data = version.HostData;
        string? major =
            HostPaths.Head($"{data}/PG_VERSION") is [{ Length: > 0 and <= 8 } text] && text.All(char.IsAsciiDigit) ? text : null;
        string debian = $"/usr/lib/postgresql/{major}/bin";
        string bin = version.Bin ?? (HostFiles.IsFolder(debian) ? debian : $"/usr/pgsql-{major}/bin");
        string[] places =
        [
            version.HostState,
            $"{HostPaths.Home}/{major}/{version.Name}",
            $"{HostPaths.Home}-{major}-{version.Name}",
            Path.Join(Host.MountOf(version.HostState), $"postgresql-{major}-{version.Name}"),
        ];
        return new(
            manifest["start"] is not JsonArray { Count: 1 } start
                || $"{start[0]}" != "recipe/start.sh"
                || manifest["root"] is not null,
            [
                .. ExportedFiles
                    .Sources.Append("recipe")
                    .Where(file => HostFiles.LinkTarget($"{version.Release}/{file}") is not null),
            ],
            major,
            HostFiles.LinkTarget($"{data}/pg_wal") is not null
                || HostFiles.Entries($"{data}/pg_wal").Any(file => HostFiles.LinkTarget(file) is not null),
            bin,
            HostFiles.CanExecute($"{bin}/postgres"),
            [
                .. from path in places
                let existing = Nearest(path)
                select new Place(
                    path,
                    Host.MountOf(existing),
                    HostFiles.CanExecute(existing) && !ExportedRelease.HasImportedPath(path)
                ),
            ]
        );

        static string Nearest(string path) => HostFiles.IsFolder(path) ? path : Nearest(Path.GetDirectoryName(path)!);
    }

    public IEnumerable<Finding> Check(ExportedVersion version) =>
        IsCustom || version.State.Length > 1 ? [UnexportableRelease.Of()]
        : LinkedFiles is [string file, ..] ? [LinkInRelease.Of(file)]
        : Major is null ? [NoDataVersion.Of()]
        : HasLinkedData ? [LinkedData.Of()]
        : !HasProgram ? [NoHostProgram.Of(Bin, Major)]
        : Places[0] is (var state, var mount, false) && state.IsBelow($"{mount}/guests") ? [ExportFolder.ImmovableData.Of(mount)]
        : Target is null ? [NoPlaceForData.Of(version.HostState, version.Account.User)]
        : HostRules.Plain(Bin, Target + version.Relative);
}

/// <summary>A path, its mount point, and whether the server's user can enter the part of it that exists.</summary>
internal sealed record Place(string Path, string Mount, bool IsReachable);

using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Chooses the target's folder for each tablespace of the source, and checks the free space there.</summary>
internal sealed class TablespaceDecision(ServerDisks source, ServerDisks target, CopyMethod method, bool isShadow)
{
    public static readonly Rule UnsupportedTablespace = Rule.Refusal(
        "tablespace {name} is not supported, because {reason}",
        "(move its contents and drop it)"
    );
    public static readonly Rule NoTablespaceFolder = Rule.Refusal(
        "the target has no folder for tablespace {name} on the file system of {location}",
        $"(share one with {FrontEnd.Current.GrantFolder}, name it in POSTGRES_TABLESPACE_FOLDERS, and restart the target)"
    );
    public static readonly Rule NoSpaceForTablespace = Rule.Refusal(
        "the copy of tablespace {names} needs {size}, but only {free} are free on its file system"
    );
    public static readonly Rule OtherVersionsTablespaces = Rule.Warning(
        Harm.None,
        "{folders} hold tablespaces of other versions.",
        "Delete those of versions whose state you have removed."
    );

    public List<Placement> Placements { get; } =
    [.. source.Tablespaces.Select(each => Place(each, source, target, method, isShadow))];

    /// <summary>The bytes that do not go to the file system of the target's data directory.</summary>
    public long BytesElsewhere => Elsewhere.Sum(placement => placement.Source.Bytes);

    private IEnumerable<Placement> Elsewhere => Placements.Where(each => each.Disk is { } to && to.Device != target.Data.Device);

    public static Finding[] Leftovers(string[] roots) => roots is [] ? [] : [OtherVersionsTablespaces.Of(roots)];

    /// <param name="hasStandbys">Whether other nodes' servers would have to get the tablespaces too.</param>
    public IEnumerable<Finding> Findings(bool hasStandbys) =>
        [
            .. Placements.Select(placement => Judge(placement.Source, placement.Disk, hasStandbys && !isShadow)),
            .. from placement in Elsewhere
            group placement by placement.Disk!.Device into disk
            let needed = disk.Sum(placement => placement.Source.Bytes) * 11 / 10
            let free = disk.Min(placement => placement.Disk!.Free)
            where needed > free
            select NoSpaceForTablespace.Of(disk.Select(each => each.Source.Name), CopyMeter.Size(needed), CopyMeter.Size(free)),
        ];

    private static Placement Place(
        Tablespace tablespace,
        ServerDisks source,
        ServerDisks target,
        CopyMethod method,
        bool isShadow
    )
    {
        // A logical copy stands beside the target's own databases, and a name exists only once.
        if (method == CopyMethod.Logical && target.Tablespaces.Find(each => each.Name == tablespace.Name) is { Disk: { } own })
            return new(tablespace, own, Exists: true);
        // What shares a file system with the data directory goes where that goes. A shadow can write nowhere else.
        bool followsData = isShadow || tablespace.Disk?.Device == source.Data.Device;
        return new(
            tablespace,
            target.Roots.Find(root => root.Device == (followsData ? target.Data.Device : tablespace.Disk?.Device)),
            Exists: false
        );
    }

    private static Finding Judge(Tablespace tablespace, Disk? disk, bool hasStandbys) =>
        hasStandbys ? UnsupportedTablespace.Of(tablespace.Name, "the server has standbys")
        : tablespace is not { Disk: not null, Location: ['/', ..] }
            ? UnsupportedTablespace.Of(tablespace.Name, "it has no folder of its own")
        : disk is null ? NoTablespaceFolder.Of(tablespace.Name, tablespace.Location)
        : Finding.Note($"copies tablespace {tablespace.Name} ({CopyMeter.Size(tablespace.Bytes)})");
}

/// <summary>A path, the device number of its file system, and the free bytes there.</summary>
internal sealed record Disk(string Path, string Device, long Free);

/// <summary>The disk is null if its folder is missing.</summary>
internal sealed record Tablespace(long Oid, string Name, string Location, long Bytes, Disk? Disk);

/// <summary>The output of describe-tablespaces.sql. Roots are where the server takes new tablespaces.</summary>
internal sealed record ServerDisks(Disk Data, List<Disk> Roots, List<Tablespace> Tablespaces);

/// <summary>The target's tablespace of the same name if that exists, or else the root for a new one, if there is any.</summary>
internal sealed record Placement(Tablespace Source, Disk? Disk, bool Exists);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ServerDisks))]
internal sealed partial class DisksJson : JsonSerializerContext;

using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Folders;

/// <summary>The data folders of an imported server, where the host's jobs look for its files.</summary>
/// <param name="Key">The imported version.</param>
/// <param name="Paths">The host path of each of its state folders.</param>
/// <param name="Default">The recipe's default state folder, if its server reports that path. A release may name any other, but a
/// publisher must not choose where root makes links.</param>
/// <param name="Subfolder">Where a later version has the same files, inside its state folder.</param>
internal sealed record ImportedData(ReleaseKey Key, IReadOnlyList<string> Paths, string? Default, string Subfolder = "")
{
    /// <summary>Every path at which a link may be.</summary>
    public IEnumerable<string> Places => Default is null ? Paths : Paths.Union([Default]);

    /// <summary>Null without a recipe, and for PostgreSQL: pg_dropcluster would delete whatever its path leads to.</summary>
    public static ImportedData? Of(ReleaseKey key, HostPlan plan) =>
        (plan.Variables?.GetValueOrDefault("ORIGIN_DATA"), plan.State) switch
        {
            ({ } data, ["/var/lib/etcd-cluster"]) => new(key, [data], Default: null, "/data"),
            ({ } data, [var first, ..]) when data == first => new(
                key,
                plan.State!,
                plan.Variables!.ContainsKey("ORIGIN_PROGRAMS") ? "/var/lib/mysql" : "/var/lib/redis-data"
            ),
            _ => null,
        };

    /// <summary>The paths that show a later version's state folders, each with the folder's position.</summary>
    /// <param name="state">That version's state folders, as its server sees them.</param>
    /// <param name="ofOthers">Those of other applications, whose jobs must not find these files.</param>
    public Dictionary<string, int> LinksOf(IReadOnlyList<string> state, IEnumerable<string> ofOthers)
    {
        // Only the first folder is known to have the same use at another path.
        var links = Paths
            .Take(state.Count)
            .Index()
            .Where(path => path.Index == 0 || path.Item == state[path.Index])
            .ToDictionary(path => path.Item, path => path.Index);
        if (state is [var first, ..] && first == Default && !ofOthers.Contains(first))
            links.TryAdd(first, 0);
        return links;
    }
}

/// <summary>Knows which applications were imported.</summary>
internal interface IImports
{
    /// <summary>Raised when a handover has succeeded, or has been reverted.</summary>
    event Action<HandoverInfo>? Ended;

    /// <summary>The imported servers that have such folders.</summary>
    IEnumerable<ImportedData> Imported { get; }

    /// <summary>Whether an unfinished import or export decides where an application's folders are.</summary>
    bool IsHandingOver(string application);
}

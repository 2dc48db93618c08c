using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>An object that differs.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Subject">Its name in POSTGRES_ACCEPT_CHANGES.</param>
/// <param name="Token">Changes with its value on either server.</param>
internal sealed record CatalogDifference(string Name, string Subject, string Token)
{
    /// <summary>Whether the copy had it from the start, so that another copy would have it too.</summary>
    public bool Recurs { get; init; }

    public static Evidence AddTo(Evidence evidence, IEnumerable<CatalogDifference> differences, Options options)
    {
        ILookup<bool, CatalogDifference> byAccepted = differences.ToLookup(each => each.IsAccepted(options));
        return evidence with
        {
            Differences = [.. evidence.Differences, .. byAccepted[false].Select(each => each.Name)],
            Recurring = [.. evidence.Recurring, .. byAccepted[false].Where(each => each.Recurs).Select(each => each.Name)],
            NotCompared =
            [
                .. evidence.NotCompared,
                .. byAccepted[true].Select(each => $"{each.Name}: it differs, and POSTGRES_ACCEPT_CHANGES names it"),
            ],
        };
    }

    // The option separates names by spaces.
    public bool IsAccepted(Options options) => Subject != "" && options.Accepts(Subject.Replace(' ', '_'));
}

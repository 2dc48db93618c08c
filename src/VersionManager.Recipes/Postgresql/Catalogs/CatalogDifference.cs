using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>An object that differs.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Subject">Its name in POSTGRES_ACCEPT_CHANGES.</param>
/// <param name="Token">Changes with its value on either server.</param>
internal sealed record CatalogDifference(string Name, string Subject, string Token)
{
    public static Evidence AddTo(Evidence evidence, IEnumerable<CatalogDifference> differences, Options options)
    {
        ILookup<bool, string> names = differences.ToLookup(each => each.IsAccepted(options), each => each.Name);
        return evidence with
        {
            Differences = [.. evidence.Differences, .. names[false]],
            NotCompared =
            [
                .. evidence.NotCompared,
                .. names[true].Select(name => $"{name}: it differs, and POSTGRES_ACCEPT_CHANGES names it"),
            ],
        };
    }

    // The option separates names by spaces.
    public bool IsAccepted(Options options) => Subject != "" && options.Accepts(Subject.Replace(' ', '_'));
}

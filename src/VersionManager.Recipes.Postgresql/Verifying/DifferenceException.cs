using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>The copy is not equal to its source.</summary>
internal sealed class DifferenceException(Evidence evidence)
    : HookException(
        $"The copy differs from the source in {List([.. evidence.Recurring.Union(evidence.Differences)])}. {Advise(evidence)}"
    )
{
    private const int Shown = 10;

    public static string List(IReadOnlyList<string> objects) =>
        string.Join(", ", objects.Take(Shown)) + (objects.Count > Shown ? $" and {objects.Count - Shown} more" : "");

    private static string Advise(Evidence evidence) =>
        evidence.Recurring.Count > 0
            ? "Another copy would differ too. Change the definition in the source, or name the object or its table in "
                + "POSTGRES_ACCEPT_CHANGES."
            : "Try again. If every copy of an object differs, POSTGRES_ACCEPT_CHANGES can name it, or its table.";
}

using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>The copy is not equal to its source.</summary>
internal sealed class DifferenceException(IReadOnlyList<string> objects)
    : HookException(
        $"The copy differs from the source in {List(objects)}. Switch again. If every copy of an object differs, "
            + "POSTGRES_ACCEPT_CHANGES can name it, or its table."
    )
{
    private const int Shown = 10;

    public static string List(IReadOnlyList<string> objects) =>
        string.Join(", ", objects.Take(Shown)) + (objects.Count > Shown ? $" and {objects.Count - Shown} more" : "");
}

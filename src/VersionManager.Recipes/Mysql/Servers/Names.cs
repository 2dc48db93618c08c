namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>Names objects in messages.</summary>
internal static class Names
{
    public static string List(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(10)) + (names.Count > 10 ? $" and {names.Count - 10} more" : "");
}

namespace VersionManager.Recipes.Tests;

/// <summary>The files in this folder were recorded from MySQL 8.0.33 and 8.4.2. Their long lists are shortened.</summary>
internal static class MysqlFixtures
{
    /// <summary>A copy with the assignments NAME=VALUE, which are separated by spaces.</summary>
    public static Dictionary<string, string> Set(Dictionary<string, string> values, string assignments)
    {
        Dictionary<string, string> copy = new(values);
        foreach (string[] parts in Words(assignments).Select(word => word.Split('=')))
            copy[parts[0]] = parts[1];
        return copy;
    }

    public static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>As if the probes of these rules had each found a table.</summary>
    public static Dictionary<string, List<string>> Found(string ids) =>
        Words(ids).ToDictionary(id => id, _ => new List<string> { "app.t" });
}

namespace VersionManager.ServerCases.Mysql;

/// <summary>A block of catalog-plantings.txt.</summary>
public sealed record CatalogPlanting(string Difference, bool IsOnce, string Create, string Plant)
{
    /// <summary>Returns those for mysql or mariadb. The seed chooses their values and their order.</summary>
    public static CatalogPlanting[] Of(string server, string schema, int seed)
    {
        var random = new Random(seed);
        CatalogPlanting[] all =
        [
            .. File.ReadAllText(Checkout.OwnPath("Mysql/catalog-plantings.txt"))
                .Split("\n\n")
                .Where(block => block.Split(' ')[0] == "both" || block.Split(' ')[0] == server)
                .Select((block, index) => block.Replace("OBJ", $"{schema}o{index}").Replace("DB", schema))
                .Select(block => Parse(block.Replace("NUM", $"{random.Next(2, 200)}").Split('\n', 3))),
        ];
        random.Shuffle(all);
        return all;
    }

    public static string CreateAll(string schema, CatalogPlanting[] plantings) =>
        $"CREATE SCHEMA {schema}; USE {schema}; CREATE TABLE base (a int KEY, b int);\n"
        + string.Concat(plantings.Select(one => $"{one.Create};\n"));

    public static string PlantAll(string schema, CatalogPlanting[] plantings) =>
        $"USE {schema};\n{string.Concat(plantings.Select(one => $"{one.Plant};\n"))}";

    private static CatalogPlanting Parse(string[] lines) =>
        new(lines[0].Replace(" once ", " ").Split(' ', 2)[1], lines[0].Contains(" once "), lines[1], lines[2]);
}

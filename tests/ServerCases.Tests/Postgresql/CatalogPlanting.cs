namespace VersionManager.ServerCases.Postgresql;

/// <summary>One change of an object, from catalog-plantings.txt.</summary>
public sealed record CatalogPlanting(string Name, string Statement)
{
    public string Database => Name.Contains("template1", StringComparison.Ordinal) ? "template1" : "postgres";

    /// <summary>Whether the pause of a logical copy overwrites the object.</summary>
    public bool IsSwapped => Name.Split(' ')[0] is "role" or "tablespace" or "parameter";

    public bool IsShared => IsSwapped || Name.Split(' ')[0] is "database" or "setting";

    /// <summary>One change of every object that a server can have.</summary>
    public static CatalogPlanting[] Choose(Random random, int major) =>
        [
            .. from line in File.ReadAllText(Checkout.OwnPath("Postgresql/catalog-plantings.txt"))
                .Replace("\n   ", "")
                .Split('\n')
            let fields = line.Split(" | ")
            where fields.Length > 1 && (major >= 15 || fields[0].Split(' ')[0] is not ("parameter" or "namespace"))
            select new CatalogPlanting(fields[0], fields[random.Next(1, fields.Length)]),
        ];

    /// <summary>Plants the changes so that neither the event triggers nor the checksum of owners notice them.</summary>
    public static async Task PlantAsync(CatalogPlanting[] plantings, Guest source, Guest target)
    {
        const string Hide =
            "UPDATE vmproxy_cutover.baseline SET catalog_checksum = vmproxy_cutover.catalog_checksum(carries_ddl)";
        foreach (IGrouping<string, CatalogPlanting> database in plantings.GroupBy(each => each.Database))
        {
            string[] oid = await source.SqlAsync($"SELECT oid FROM pg_database WHERE datname = '{database.Key}'");
            string[] staged = await target.SqlAsync($"SELECT datname FROM pg_database WHERE datname ~ '_new_{oid[0]}$'");
            string statements = string.Concat(database.Select(each => $"{each.Statement};\n"));
            await target.UnfencedSqlAsync(
                $"SET application_name = 'vmproxy_cutover test'; {statements}{(database.Key == "postgres" ? Hide : "")}",
                staged.FirstOrDefault() ?? database.Key
            );
        }
    }

    /// <summary>The plantings that a hook has not named, and what it has named without a planting.</summary>
    public static string[] Mistakes(CatalogPlanting[] plantings, Output hook)
    {
        string[] named = [.. hook.Lines.Where(line => line.StartsWith("differs: ", StringComparison.Ordinal))];
        Assert.True(named.Length > 0, hook.Text);
        Assert.DoesNotMatch("secret|SCRAM|md5", hook.Text);
        return
        [
            .. plantings.Where(each => !named.Any(each.IsNamedIn)).Select(each => $"missed: {each.Statement}"),
            .. named.Where(line => !plantings.Any(each => each.IsNamedIn(line))),
        ];
    }

    private bool IsNamedIn(string line) => line.Contains(Name, StringComparison.Ordinal);
}

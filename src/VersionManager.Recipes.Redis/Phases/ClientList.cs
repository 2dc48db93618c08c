using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Reads the response to CLIENT LIST.</summary>
internal static class ClientList
{
    /// <summary>The clients, without replication, Sentinel and the recipe itself.</summary>
    public static IEnumerable<Client> Parse(string list) =>
        from line in list.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        let fields = line.Split(' ').Select(field => field.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1])
        let name = fields["name"].FirstOrDefault("")
        where !fields["flags"].Any(flags => flags.Any(flag => flag is 'M' or 'S'))
        where !fields["cmd"].Contains("client|list") && !name.StartsWith("sentinel-", StringComparison.Ordinal)
        where !name.StartsWith("vmproxy", StringComparison.Ordinal)
        select new Client(
            Client.AddressOf(fields["addr"].FirstOrDefault("")),
            Client.NameOf(
                name == "" ? fields["lib-name"].FirstOrDefault() : name,
                fields["user"].FirstOrDefault(user => user != "default")
            )
        );
}

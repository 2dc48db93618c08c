using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Compose.Plans;

/// <summary>A volume, folder or file in a container.</summary>
/// <param name="Kind">Such as volume or bind.</param>
/// <param name="Source">The volume's name in Docker, or the host's path; empty for an anonymous volume.</param>
/// <param name="Target">The path in the container.</param>
/// <param name="IsReadOnly">Whether the container may not write to it.</param>
internal sealed record Mount(string Kind, string Source, string Target, bool IsReadOnly = false)
{
    /// <summary>The value of Docker's --mount, which is a line of CSV.</summary>
    public string ToOption()
    {
        List<string> fields = [$"type={Kind}", $"source={Source}", $"target={Target}"];
        if (IsReadOnly)
            fields.Add("readonly");
        if (Kind == "volume")
            fields.Add("volume-nocopy");
        return string.Join(',', fields.Select(field => $"\"{field.Replace("\"", "\"\"")}\""));
    }
}

/// <summary>The database service in the output of <c>docker compose config</c>, in which every $ is doubled.</summary>
internal sealed class Service
{
    private readonly JsonNode _model;
    private readonly JsonNode _node;

    private Service(JsonNode model, string name) => (_model, _node, Name) = (model, model["services"]![name]!, name);

    public string Name { get; }

    public string Project => Text(_model["name"]) ?? "";

    public string Image => Text(_node["image"]) ?? $"{Project}-{Name}";

    public bool IsBuilt => _node["build"] is not null;

    public string? User => Text(_node["user"]);

    public string[]? Command => _node["command"] is JsonArray words ? [.. words.Select(word => Text(word) ?? "")] : null;

    public int Replicas => (int?)(_node["deploy"]?["replicas"] ?? _node["scale"]) ?? 1;

    public IEnumerable<string> AddedGroups => Items("group_add").Select(group => Text(group)!);

    public string Ipc => Text(_node["ipc"]) ?? "";

    public bool HasSubpath => Items("volumes").Any(volume => volume["volume"]?["subpath"] is not null);

    public Dictionary<string, string> Environment =>
        (_node["environment"] as JsonObject ?? [])
            .Where(pair => pair.Value is not null)
            .ToDictionary(pair => pair.Key, pair => Text(pair.Value)!);

    /// <summary>Includes the secrets and configs that are files of the host.</summary>
    public Mount[] Mounts =>
        [.. Items("volumes").Select(ReadVolume), .. Files("secrets", "/run/secrets"), .. Files("configs", "/")];

    /// <summary>The services that would lose their network when this one's container is replaced.</summary>
    public IEnumerable<string> NetworkGuests =>
        _model["services"]!
            .AsObject()
            .Where(each => Text(each.Value?["network_mode"]) == $"service:{Name}")
            .Select(each => each.Key);

    /// <summary>Returns the named service, or else the only one that keeps PostgreSQL's data.</summary>
    public static Service Choose(string json, string? name)
    {
        JsonNode model = JsonNode.Parse(json)!;
        Service[] all = [.. (model["services"] as JsonObject ?? []).Select(each => new Service(model, each.Key))];
        if (name is not null)
        {
            return all.FirstOrDefault(service => service.Name == name)
                ?? throw new HookException($"The project has no service '{name}'. If it has a profile, set COMPOSE_PROFILES.");
        }
        Service[] databases = [.. all.Where(service => service.KeepsPostgresqlData())];
        return databases switch
        {
            [Service only] => only,
            [] => throw new HookException(
                "No service has a volume in /var/lib/postgresql. vmcompose upgrades only PostgreSQL; name its service."
            ),
            _ => throw new HookException($"Name one of the services {string.Join(", ", databases.Select(each => each.Name))}."),
        };
    }

    /// <summary>Whether another reading of the files has given the same service.</summary>
    public bool IsSame(Service other) => JsonNode.DeepEquals(_node, other._node);

    /// <summary>The project as JSON that Compose accepts, with another version of this service.</summary>
    public string ModelWith(Release release, string image, string volume)
    {
        JsonNode model = _model.DeepClone();
        JsonObject service = model["services"]![Name]!.AsObject();
        service.Remove("build");
        service["image"] = Escape(image);
        service["command"] = new JsonArray([.. release.Arguments.Prepend("postgres").Select(word => (JsonNode)Escape(word))]);
        (service["environment"] ??= new JsonObject())["PGDATA"] = Escape(release.Data);
        service["volumes"]!.AsArray().First(each => ReadVolume(each!).Source == volume)!["target"] = Escape(release.Mount);
        return model.ToJsonString();
    }

    private static string? Text(JsonNode? node) => node?.ToString().Replace("$$", "$");

    private static string Escape(string text) => text.Replace("$", "$$");

    private bool KeepsPostgresqlData() =>
        Environment.ContainsKey("PGDATA")
        || Mounts.Any(mount => !mount.IsReadOnly && mount.Target.IsAtOrBelow("/var/lib/postgresql"));

    private IEnumerable<JsonNode> Items(string key) => (_node[key] as JsonArray ?? []).OfType<JsonNode>();

    private Mount ReadVolume(JsonNode volume)
    {
        (string kind, string source) = (Text(volume["type"]) ?? "", Text(volume["source"]) ?? "");
        if (kind == "volume" && source != "")
            source = Text(_model["volumes"]?[source]?["name"]) ?? $"{Project}_{source}";
        string target = Path.TrimEndingDirectorySeparator(Text(volume["target"]) ?? "");
        return new(kind, Path.TrimEndingDirectorySeparator(source), target, (bool?)volume["read_only"] == true);
    }

    private IEnumerable<Mount> Files(string key, string folder) =>
        from item in Items(key)
        let name = Text(item["source"]) ?? ""
        let file = Text(_model[key]?[name]?["file"])
        where file is not null
        select new Mount("bind", file, Path.Combine(folder, Text(item["target"]) ?? name), IsReadOnly: true);
}

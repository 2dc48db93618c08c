using System.Globalization;
using System.Text.Json.Nodes;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Compose.Docker;

/// <summary>A container in one network.</summary>
/// <param name="Network">The network's id.</param>
/// <param name="Addresses">Its IPv4 address, and any IPv6 address.</param>
/// <param name="Names">What other containers call it.</param>
/// <param name="IsStatic">Whether the Compose file fixes the address.</param>
internal sealed record Endpoint(string Network, string[] Addresses, string[] Names, bool IsStatic);

#pragma warning disable CA1507 // The names are Docker's.

/// <summary>The output of <c>docker container inspect</c>.</summary>
internal sealed class Container(JsonNode node)
{
    private const int LongestStartSeconds = 60;

    public string Id => (string)node["Id"]!;

    public string Name => ((string)node["Name"]!).TrimStart('/');

    public string ImageId => (string)node["Image"]!;

    public string Image => (string)node["Config"]!["Image"]!;

    public bool IsRunning => (string?)node["State"]!["Status"] == "running";

    public int ProcessId => (int)node["State"]!["Pid"]!;

    public long StartedAt => UnixSeconds(node["State"]!["StartedAt"]);

    public string[] Command => Texts(node["Config"]!["Cmd"]);

    public string? User => (string?)node["Config"]!["User"] is [_, ..] user ? user : null;

    /// <summary>As the value of <c>--restart</c>.</summary>
    public string RestartPolicy =>
        node["HostConfig"]!["RestartPolicy"] is { } policy && (string?)policy["Name"] is [_, ..] name
            ? name + ((int?)policy["MaximumRetryCount"] is > 0 and int count ? $":{count}" : "")
            : "no";

    public string? Data => Variable(node, "PGDATA");

    /// <summary>Whether <c>docker stop</c> requests a fast shutdown, and does not wait for clients.</summary>
    public bool StopsFast => (string?)node["Config"]!["StopSignal"] is "SIGINT" or "INT" or "2";

    public bool UsesHostNetwork => (string?)node["HostConfig"]!["NetworkMode"] == "host";

    public string Ipc => (string?)node["HostConfig"]!["IpcMode"] ?? "";

    public string[] ComposeFiles =>
        ((string?)node["Config"]!["Labels"]?["com.docker.compose.project.config_files"] ?? "").Split(',');

    public string? ProjectFolder => (string?)node["Config"]!["Labels"]?["com.docker.compose.project.working_dir"];

    public string HostsFile => (string?)node["HostsPath"] ?? "";

    public IEnumerable<Mount> Mounts =>
        from mount in node["Mounts"] as JsonArray ?? []
        select new Mount(
            (string)mount["Type"]!,
            (string?)mount["Name"] ?? (string)mount["Source"]!,
            (string)mount["Destination"]!,
            IsReadOnly: (bool?)mount["RW"] == false
        );

    /// <summary>The mount that has PGDATA.</summary>
    public Mount? DataMount => Mounts.Where(mount => (Data ?? "").IsAtOrBelow(mount.Target)).MaxBy(mount => mount.Target.Length);

    public Dictionary<string, string> Settings => ServiceChanges.Read(node);

    public IEnumerable<Endpoint> Endpoints =>
        from pair in node["NetworkSettings"]!["Networks"] as JsonObject ?? []
        let network = pair.Value
        where (string?)network["IPAddress"] is [_, ..]
        select new Endpoint(
            (string)network["NetworkID"]!,
            [.. new[] { (string?)network["IPAddress"], (string?)network["GlobalIPv6Address"] }.OfType<string>().Except([""])],
            [.. Texts(network["Aliases"]).Union(Texts(network["DNSNames"])).Union([Name])],
            (string?)network["IPAMConfig"]?["IPv4Address"] is [_, ..]
        );

    public HashSet<string> Addresses => [.. Endpoints.SelectMany(each => each.Addresses)];

    /// <summary>In the form that a service has them, without what Compose and Docker have added.</summary>
    public Attachments Attachments(Service service)
    {
        Dictionary<string, string[]> networks = [];
        if ($"{node["HostConfig"]!["NetworkMode"]}".StartsWith("container:", StringComparison.Ordinal))
            networks["container"] = [];
        foreach ((string name, JsonNode? network) in node["NetworkSettings"]!["Networks"] as JsonObject ?? [])
        {
            JsonNode? addresses = network!["IPAMConfig"];
            string[] names = [.. Texts(network["Aliases"]), $"{addresses?["IPv4Address"]}", $"{addresses?["IPv6Address"]}"];
            networks[name] = [.. names.Except([.. service.OwnNames, Name, Id[..12], ""])];
        }
        Attachments wanted = service.Attachments;
        // Compose 1 has joined the parts of a name with underscores. The file does not list the mounts of volumes_from.
        return new(
            Name == $"{service.Project}_{service.Name}_1" ? wanted.Name : Name,
            [.. Mounts.Where(mount => !service.InheritsVolumes || wanted.Mounts.Any(each => each.Target == mount.Target))],
            networks
        );
    }

    /// <summary>The host's addresses and ports that lead to one of the container's.</summary>
    public IEnumerable<(string Address, int Port)> Published(int port) =>
        from binding in node["NetworkSettings"]!["Ports"]?[$"{port}/tcp"] as JsonArray ?? []
        // In a network with the gateway mode routed, a binding has no port of the host.
        where (string?)binding["HostPort"] is [_, ..]
        select ((string)binding["HostIp"]!, int.Parse((string)binding["HostPort"]!, CultureInfo.InvariantCulture));

    /// <summary>Whether a process that started at a Unix time belongs to the container's current run.</summary>
    /// <remarks>Docker may record the start only after the processes have started, so they can be older than that.</remarks>
    public bool HasStarted(long? process)
    {
        long notRunning = Math.Max(UnixSeconds(node["Created"]), UnixSeconds(node["State"]!["FinishedAt"]));
        return process >= Math.Clamp(notRunning, StartedAt - LongestStartSeconds, StartedAt);
    }

    public bool IsIn(string network) => Endpoints.Any(each => each.Network == network);

    public string? Variable(string name) => Variable(node, name);

    public static string[] Texts(JsonNode? list) => [.. (list as JsonArray ?? []).Select(item => (string)item!)];

    /// <summary>A variable of a container or an image.</summary>
    public static string? Variable(JsonNode inspected, string name) =>
        Texts(inspected["Config"]?["Env"])
            .LastOrDefault(pair => pair.StartsWith($"{name}=", StringComparison.Ordinal))
            ?[(name.Length + 1)..];

    private static long UnixSeconds(JsonNode? time) =>
        DateTimeOffset.Parse((string)time!, CultureInfo.InvariantCulture).ToUnixTimeSeconds();
}

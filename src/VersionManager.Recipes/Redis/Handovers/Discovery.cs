using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Observes the servers to import. It stops early only at a refusal that prevents further observation.</summary>
internal static partial class Discovery
{
    /// <summary>The named server, or all nodes of its cluster on this host in the order of their ports.</summary>
    public static ImportFacts[] ObserveAll(Hook hook)
    {
        ImportFacts named = Observe(hook, Candidate.Observe(hook["VM_UNIT"], (int)Words.Number(hook["VM_PORT"])));
        return
        [
            .. named.LocalPorts.Select(port => port == named.Server.Port ? named : Observe(hook, Candidate.Observe(null, port))),
        ];
    }

    private static ImportFacts Observe(Hook hook, Candidate candidate)
    {
        candidate.Check().Require();
        var process = HostProcess.Read(candidate.Id);
        var binding = Binding.Observe(process.Id);
        binding.Check().Require();
        // Debian's redis-server is a link to another program, which behaves according to its name.
        string program = Path.Join(Path.GetDirectoryName(process.Program), candidate.Name);
        string? unit = candidate.Unit is null ? process.Unit : Systemd.Property(candidate.Unit, "Id");
        var service = new Service(process.Account, program, "", process.Folder, null, unit);
        HostClient[] clients = [.. binding.Ports.Select(port => HostClient.For(hook, service, new([]), binding.Address, port))];
        // The port without TLS, or else the lowest.
        HostClient client = LogIn(clients.FirstOrDefault(each => each.Responds(), clients[0]));
        ServerFacts server = client.RequireServer();

        string? socket = server["unixsocket"] is [_, ..] raw ? RawText.Decode(raw) : null;
        service = service with { Config = RawText.Decode(server.Info["config_file"]), Socket = socket };
        ImportFacts.CheckPaths(service).Require();
        SocketFolder? folder = socket is null ? null : SocketFolder.Observe(Libc.Resolve(Path.GetDirectoryName(socket)!));
        service = service with { Socket = folder is null ? null : Path.Join(folder.Path, Path.GetFileName(socket)) };
        var config = HostConfig.Read(service, service.Config);
        // Later phases connect as this file says.
        client = client with
        {
            Config = config,
        };
        client.Call("INFO", "server");
        bool isMonitored = client.Try("PUBSUB", "CHANNELS", "__sentinel__:hello") is { IsOk: true, Values: [[_, ..]] };
        return new(
            UnsavedChanges.Observe(service, server, config, isImport: true),
            Probe.OfDefaults(service, config),
            binding,
            client.User,
            client.Password ?? "",
            server.IsCluster ? ClusterNode.Parse(client.Call("CLUSTER", "NODES")[0]) : [],
            isMonitored ? [.. Sentinels(service)] : null,
            [.. Service.RecipeFiles.Append(server.Snapshot).Where(name => Path.Exists(service.State[name]))],
            [.. Neighbours(process)],
            service.Account.Can("-w", service.Data),
            folder,
            DataDisk.Observe(service.Data),
            File.Exists("/var/lib/dpkg/info/redis-tools.postrm"),
            unit is null ? null : Systemd.Property(unit, "TimeoutStopUSec")
        );
    }

    // The server names its configuration only to a client that has the password and the certificate from it.
    private static HostClient LogIn(HostClient first)
    {
        if (first.Try("PING").IsOk)
            return first;
        (HostClient client, Service service) = (first, first.Service);
        string[] usual = ["/etc/redis/*.conf", "/etc/valkey/*.conf", "/etc/redis.conf", "/etc/valkey.conf"];
        foreach (
            string file in (service.Unit is null ? usual.SelectMany(ConfigFile.Expand) : ConfigsOf(service.Unit)).Where(
                File.Exists
            )
        )
        {
            var config = HostConfig.Read(service, file);
            if (service.Unit is null && config.Port != first.Port)
                continue;
            string acl = config.PathOf("aclfile", service.Data) is string path ? service.Read(path) : "";
            client = first with { Config = config, Password = first.Password ?? config.PasswordOf(first.User, acl) };
            if (client.Try("PING").IsOk)
                break;
        }
        return client;
    }

    // A child that is saving has the server's name and folder.
    private static IEnumerable<int> Neighbours(HostProcess server) =>
        from id in Service.Programs.SelectMany(HostProcess.Named)
        where id != server.Id && Host.IsSameFile($"/proc/{id}/cwd", server.Folder)
        where Files.ReadOrEmpty($"/proc/{id}/stat").Split(' ') is [_, _, _, var parent, ..] && parent != $"{server.Id}"
        select id;

    private static IEnumerable<HostSentinel> Sentinels(Service service) =>
        from id in Service.Programs.Concat(["redis-sentinel", "valkey-sentinel"]).SelectMany(HostProcess.Named)
        where Files.ReadOrEmpty($"/proc/{id}/cmdline").Contains("sentinel", StringComparison.Ordinal)
        where Host.IsSameFile($"/proc/{id}/ns/net", "/proc/self/ns/net")
        let process = HostProcess.Read(id)
        let file = process.Unit is not null && ConfigsOf(process.Unit) is [var only] ? only : null
        select new HostSentinel(
            id,
            process.Account.User,
            process.Unit,
            file,
            file is null ? "" : service.Read(file),
            Binding.Observe(id)
        );

    private static string[] ConfigsOf(string unit) =>
        [.. ConfigPath().Matches(Systemd.Property(unit, "ExecStart")).Select(match => match.Value)];

    [GeneratedRegex(@"/[^ \n]+\.conf")]
    private static partial Regex ConfigPath();
}

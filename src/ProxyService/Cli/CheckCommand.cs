using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Coordination;
using VersionManager.ProxyService.Daemon;

namespace VersionManager.ProxyService.Cli;

/// <summary><c>vmproxy check</c>: tests whether this binary can take over the node. It is safe while a daemon runs.</summary>
internal static class CheckCommand
{
    public static Command Build() =>
        ServeOptions.NewCommand("check", "Checks the configuration, address and stored state, and changes nothing.", RunAsync);

    private static async Task<int> RunAsync(ServeOptions options, CancellationToken cancellation)
    {
        ServeCommand.Preflight();
        AgentFile.Read(GuestOptions.OwnFile);
        var tools = new ToolRunner();
        DaemonConfiguration configuration = DaemonConfiguration.Load(options.Config);
        NodeNetwork network = await NodeNetwork.DiscoverAsync(tools, configuration.Among, cancellation);
        network = network.Advertise(configuration.Advertised);
        await ServeCommand.RequireNoOverlapAsync(network, tools, cancellation);
        if (StateCheck.FindProblems(options.DataFolder, network) is { Count: > 0 } problems)
            throw new CommandLineException(string.Join('\n', problems));
        if (configuration.Coordinator is { } coordinator)
            await CheckCoordinatorAsync(coordinator, cancellation);
        string nat = network.Advertised is null ? "" : $", advertised as {network.Advertised}";
        Console.WriteLine($"The configuration and state are readable. The node's address is {network.Address}{nat}.");
        return 0;
    }

    // An outage of etcd must not keep a daemon from being replaced.
    private static async Task CheckCoordinatorAsync(CoordinatorSettings settings, CancellationToken cancellation)
    {
        using var etcd = new EtcdStore(settings, TimeProvider.System, NullLogger<EtcdStore>.Instance);
        IReadOnlyList<CoordinatorProbe> probes = await etcd.ProbeAsync(cancellation);
        if (probes.All(probe => probe.Fault is not null) && probes.FirstOrDefault(probe => probe.IsMisconfigured) is { } wrong)
            throw new CommandLineException($"The coordinator {wrong.Endpoint} is unusable: {wrong.Fault}");
    }
}

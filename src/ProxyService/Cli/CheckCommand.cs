using System.CommandLine;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Daemon;

namespace VersionManager.ProxyService.Cli;

/// <summary><c>vmproxy check</c>: tests whether this binary can take over the node. It is safe while a daemon runs.</summary>
internal static class CheckCommand
{
    public static Command Build()
    {
        var command = new Command("check", "Checks the configuration, address and stored state, and changes nothing.");
        ServeOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Guard.RunAsync(() => RunAsync(ServeOptions.Of(parsed), cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ServeOptions options, CancellationToken cancellation)
    {
        ServeCommand.Preflight();
        var tools = new ToolRunner();
        DaemonConfiguration configuration = DaemonConfiguration.Load(options.Config);
        NodeNetwork network = await NodeNetwork.DiscoverAsync(tools, configuration.Among, cancellation);
        await ServeCommand.RequireNoOverlapAsync(network, tools, cancellation);
        if (StateCheck.FindProblems(options.DataFolder, network) is { Count: > 0 } problems)
            throw new CommandLineException(string.Join('\n', problems));
        Console.WriteLine($"The configuration and state are readable. The node's address is {network.Address}.");
        return 0;
    }
}

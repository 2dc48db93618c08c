using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Daemon;

namespace VersionManager.ProxyService.Cli;

/// <summary><c>vmproxy uninstall-network</c>: removes everything of the daemon from the node's network, after the daemon has
/// ended.</summary>
internal static class UninstallNetworkCommand
{
    public static Command Build() =>
        ServeOptions.NewCommand(
            "uninstall-network",
            "Stops every guest and removes every rule, link and mount of the daemon, which must not be running.",
            RunAsync
        );

    private static async Task<int> RunAsync(ServeOptions options, CancellationToken cancellation)
    {
        if (await IsServedAsync(Path.Combine(options.RunFolder, "vmproxy.sock"), cancellation))
            throw new CommandLineException("The daemon runs. Stop it first.");
        await NodeCleaner.CleanAsync(options.DataFolder, options.RunFolder, Among(options), new ToolRunner(), cancellation);
        return 0;
    }

    private static IPNetwork? Among(ServeOptions options)
    {
        try
        {
            return DaemonConfiguration.Load(options.Config).Among;
        }
        catch (InvalidDataException)
        {
            // A daemon that cannot start for it can be removed all the same.
            return null;
        }
    }

    private static async Task<bool> IsServedAsync(string socket, CancellationToken cancellation)
    {
        try
        {
            using Socket connection = await ControlClient.ConnectAsync(socket, cancellation);
            return true;
        }
        catch (CommandLineException)
        {
            return false;
        }
    }
}

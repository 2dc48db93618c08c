using System.CommandLine;
using VersionManager.ProxyService.Daemon;
using VersionManager.ProxyService.Logs;

namespace VersionManager.ProxyService.Cli;

/// <summary>The commands that remove what outlives the daemon.</summary>
internal static class CleanupCommands
{
    /// <summary><c>vmproxy stop-guests</c>, which systemd runs when the host shuts down.</summary>
    public static Command StopGuests() =>
        ServeOptions.NewCommand(
            "stop-guests",
            "Stops every guest and gateway until the daemon, which must not be running, starts again.",
            (options, cancellation) =>
                Directory.Exists(options.RunFolder) ? RunAsync(options, removesNetwork: false, cancellation) : Task.FromResult(0)
        );

    /// <summary><c>vmproxy uninstall-network</c>.</summary>
    public static Command UninstallNetwork() =>
        ServeOptions.NewCommand(
            "uninstall-network",
            "Stops every guest and removes every rule, link and mount of the daemon, which must not be running.",
            (options, cancellation) => RunAsync(options, removesNetwork: true, cancellation)
        );

    /// <summary>Stops one application's guests while no daemon runs.</summary>
    public static async Task StopAsync(ServeOptions options, string application, CancellationToken cancellation)
    {
        using ILoggerFactory logs = LogSetup.Create(options.LogFile, options.Verbose);
        await NodeCleaner.CleanAsync(
            options.DataFolder,
            options.RunFolder,
            Load(options),
            removesNetwork: false,
            logs,
            application,
            cancellation
        );
    }

    private static async Task<int> RunAsync(ServeOptions options, bool removesNetwork, CancellationToken cancellation)
    {
        if (await ControlClient.IsServedAsync(Path.Combine(options.RunFolder, "vmproxy.sock"), cancellation))
            throw new CommandLineException("The daemon runs. Stop it first.");
        using ILoggerFactory logs = removesNetwork
            ? LoggerFactory.Create(_ => { })
            : LogSetup.Create(options.LogFile, options.Verbose);
        await NodeCleaner.CleanAsync(
            options.DataFolder,
            options.RunFolder,
            Load(options),
            removesNetwork,
            logs,
            application: null,
            cancellation
        );
        return 0;
    }

    private static DaemonConfiguration Load(ServeOptions options)
    {
        try
        {
            return DaemonConfiguration.Load(options.Config);
        }
        catch (InvalidDataException)
        {
            // A daemon that cannot start for it can be removed all the same.
            return new DaemonConfiguration();
        }
    }
}

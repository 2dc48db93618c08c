using System.Collections.Concurrent;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Install;

/// <summary>The arguments of Install-VmNode, with full paths. A null leaves the nodes' setting unchanged.</summary>
internal sealed record InstallRequest
{
    public string? DaemonPath { get; init; }
    public string? GatewayPath { get; init; }
    public string[]? AllowedSigner { get; init; }
    public string[]? AllowedOperator { get; init; }
    public string[]? FleetKey { get; init; }

    /// <summary>The key that is used, and made if necessary, without <see cref="FleetKey"/>.</summary>
    public required string DefaultFleetKey { get; init; }

    public bool? RequireSignedRecords { get; init; }
    public bool? IPv6 { get; init; }
    public string? Address { get; init; }
    public string? AdvertisedAddress { get; init; }
    public string? MetricsListen { get; init; }
    public string[]? Coordinator { get; init; }
    public string? CoordinatorPrefix { get; init; }
    public string? CoordinatorCA { get; init; }
    public string? CoordinatorCertificate { get; init; }
    public string? CoordinatorKey { get; init; }
    public bool NoCoordinator { get; init; }
    public bool InstallDependencies { get; init; }
    public bool AcceptUntrustedVersion { get; init; }
    public bool Force { get; init; }
    public int? ThrottleLimit { get; init; }

    /// <summary>Installs on all nodes, then throws the first node's error. Further errors become warnings.</summary>
    /// <param name="nodes">The hosts that get the daemon.</param>
    /// <param name="members">The nodes whose fleet they join. Those without a key get it too.</param>
    /// <param name="work">The workflow.</param>
    /// <exception cref="InstallArgumentException">The request is invalid.</exception>
    public async Task<NodeInstallation[]> InstallAsync(
        IReadOnlyList<NodeReference> nodes,
        IReadOnlyList<NodeReference> members,
        FleetWork work
    )
    {
        var installer = new FleetInstaller(this, work.Output.WriteVerbose);
        var setups = nodes.ToDictionary(node => node, node => installer.SetupOf(node, AdvertisedAddress));
        work = work with { Throttle = ThrottleLimit ?? work.Throttle };
        await work.RequireAsync(strict => installer.CheckSignersAsync(nodes, strict)).ConfigureAwait(false);
        await installer.ChooseKeyAsync(nodes, members, work).ConfigureAwait(false);

        ConcurrentQueue<NodeInstallation> installed = [];
        ConcurrentDictionary<NodeReference, Exception> failures = [];
        await work.ForEachAsync(nodes, InstallOnAsync, (node, error) => failures.TryAdd(node, error)).ConfigureAwait(false);
        foreach (string warning in installer.Warnings())
            work.Output.WriteWarning(warning);
        Exception[] errors = [.. nodes.Where(failures.ContainsKey).Select(node => failures[node])];
        foreach (Exception further in errors.Skip(1))
            work.Output.WriteWarning(further.Message);
        return errors is [var first, ..] ? throw first : [.. installed];

        async Task InstallOnAsync(NodeReference node)
        {
            VmNode target = await node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
            await installer
                .InstallAsync(
                    target,
                    setups[node],
                    work.Output,
                    installed.Enqueue,
                    error => failures.TryAdd(node, error),
                    work.Cancellation
                )
                .ConfigureAwait(false);
            work.Output.Done(node.Name);
        }
    }

    /// <summary>Validates the request, and reads its files.</summary>
    /// <exception cref="InstallArgumentException">The request is invalid.</exception>
    public NodeSetup Load(Action<string> verbose)
    {
        if (Address is not null && !NodeAddress.TryParse(Address, out _))
            throw InvalidAddress(Address, $"'{Address}' is not {NodeAddress.Form}.");
        if (MetricsListen is not null && !MetricsAddress.IsValid(MetricsListen))
            throw InvalidAddress(MetricsListen, $"-MetricsListen must be {MetricsAddress.Form}, not '{MetricsListen}'.");
        var settings = new NodeSettings(Address, IPv6, MetricsListen)
        {
            RequireSignedRecords = RequireSignedRecords,
            Coordinator = Read(InstallArgument.Coordinator, Coordinator, ReadCoordinator),
        };
        return new NodeSetup(
            new ModulePrograms(DaemonPath, GatewayPath, verbose).Load(isRequired: true),
            ReadFiles(InstallArgument.Signers, AllowedSigner, AllowedSigners.Load),
            ReadFiles(InstallArgument.FleetKey, FleetKey, FleetKeys.Load),
            settings == new NodeSettings() ? null : settings
        )
        {
            Operators = ReadFiles(InstallArgument.Signers, AllowedOperator, AllowedSigners.LoadOperators),
        };
    }

    public static InstallArgumentException InvalidAddress(string address, string message) =>
        new(InstallArgument.Address, address, new FormatException(message));

    private static T? ReadFiles<T>(InstallArgument argument, string[]? paths, Func<IEnumerable<string>, T> read)
        where T : class => paths is null ? null : Read(argument, paths, () => read(paths));

    public static T Read<T>(InstallArgument argument, object? value, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new InstallArgumentException(argument, value, error);
        }
    }

    private CoordinatorSetup? ReadCoordinator()
    {
        if (Coordinator is null && (CoordinatorPrefix ?? CoordinatorCA ?? CoordinatorCertificate ?? CoordinatorKey) is not null)
            throw new InvalidDataException("Give the endpoints with -Coordinator too. The settings are replaced together.");
        if (Coordinator is null)
            return NoCoordinator ? CoordinatorSetup.None : null;
        if (NoCoordinator)
            throw new InvalidDataException("Give either -Coordinator or -NoCoordinator.");
        if (CoordinatorKey is not null && CoordinatorCertificate is null)
            throw new InvalidDataException("-CoordinatorKey needs -CoordinatorCertificate.");

        var setup = new CoordinatorSetup(
            // ETCDCTL_ENDPOINTS is one comma-separated string.
            [.. Coordinator.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)).Distinct()],
            CoordinatorPrefix,
            CoordinatorCA is null ? null : PemFiles.ReadCertificates(CoordinatorCA),
            CoordinatorCertificate is null
                ? null
                : PemFiles.ReadPair(CoordinatorCertificate, CoordinatorKey ?? CoordinatorCertificate)
        );
        return setup.FindFault() is { } fault ? throw new InvalidDataException(fault) : setup;
    }
}

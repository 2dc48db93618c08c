using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Settings;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Applies and reports what operators set for gateways.</summary>
internal sealed class GatewayConfigurator(
    SettingStore settings,
    GatewayCertificates certificates,
    GatewayProcesses processes,
    GatewayStore records,
    PublishedRoutes routes,
    IGateways gateways,
    TimeProvider clock
)
{
    private const string ProgramProblem = "The release has its own gateway program, to which these settings do not apply.";

    private static readonly TimeSpan ReplacementTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();

    /// <summary>The settings of all applications that have some.</summary>
    public IReadOnlyList<GatewaySettingsInfo> All => [.. settings.Gateways.Select(Describe)];

    /// <summary>The problems that an operator must fix.</summary>
    public IEnumerable<string> Warnings =>
        All.Where(info => info.Problem is not null).Select(info => $"The gateway of '{info.Application}': {info.Problem}");

    /// <summary>Changes the settings, and waits a limited time for a running gateway to be replaced.</summary>
    /// <param name="application">The application's name.</param>
    /// <param name="change">What to change.</param>
    /// <param name="managed">The node's managed ports, whose clients go to guests.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="RefusalException">The change is invalid; nothing has changed.</exception>
    public async Task SetAsync(
        string application,
        SetGatewayRequest change,
        IEnumerable<ManagedPort> managed,
        CancellationToken cancellation
    )
    {
        lock (_lock)
            Save(application, change, managed);
        routes.Refresh();
        processes.Look();
        long started = clock.GetTimestamp();
        while (processes.IsBeingReplaced(application) && clock.GetElapsedTime(started) < ReplacementTimeout)
            await Task.Delay(Interval, clock, cancellation);
        if (change is not { Journal: null, JournalBytes: null, Voting: null, VotingIgnore: null })
            await gateways.WaitUntilCurrentAsync(application, cancellation);
    }

    private void Save(string application, SetGatewayRequest change, IEnumerable<ManagedPort> managed)
    {
        GatewaySettings before = settings.GatewayOf(application);
        GatewaySettings after = before.With(change);
        if (after.Https is { } https && https.Port != before.Https?.Port)
            RequireFree(application, new ManagedPort(TransportProtocol.Tcp, https.Port), managed);
        try
        {
            // Broken certificate files must not block a change of the trusted proxies.
            if (change is { CertificatePath: null, KeyPath: null } && after.Https == before.Https)
                settings.SetGateway(after);
            else
                certificates.Save(after);
        }
        catch (CertificateFileException e)
        {
            throw new RefusalException(ProblemCode.InvalidRequest, e.Message, "The files are read on the node.");
        }
    }

    private void RequireFree(string application, ManagedPort port, IEnumerable<ManagedPort> managed)
    {
        bool isOwn = records.All.Any(record => record.Spec.Application == application && record.Spec.Ports.Contains(port));
        string? holder =
            settings.Gateways.FirstOrDefault(other => other.Https?.Port == port.Port) is { } gateway
                ? $"the HTTPS port of '{gateway.Application}'"
            : managed.Contains(port) ? "a managed port"
            : !isOwn && !GatewaySockets.IsFree(port) ? "in use by another program"
            : null;
        if (holder is not null)
            throw new RefusalException(ProblemCode.PortTaken, $"{port} is {holder}.", "Choose another with -HttpsPort.");
    }

    private GatewaySettingsInfo Describe(GatewaySettings gateway)
    {
        CertificateCopy? copy = certificates.Find(gateway.Application);
        return new GatewaySettingsInfo(
            gateway.Application,
            gateway.Https,
            gateway.TrustedProxies,
            copy?.Current is { } pair ? new CertificateInfo(pair.Name, pair.Thumbprint, pair.NotAfter) : null,
            processes.IsProgram(gateway.Application) ? ProgramProblem : copy?.Problem
        )
        {
            JournalBytes = gateway.JournalBytes,
            Voting = gateway.Voting,
        };
    }
}

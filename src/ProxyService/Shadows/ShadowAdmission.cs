using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Decides whether a version may run as a shadow, and with which limits.</summary>
internal sealed class ShadowAdmission(
    OwnAddress self,
    VersionTable versions,
    UpgradeTable upgrades,
    ShadowDisk disk,
    PortRegistry ports,
    ReleaseStore releases,
    TimeProvider clock
)
{
    /// <summary>The record of a new shadow.</summary>
    /// <exception cref="RefusalException">The request is malformed, or the node cannot run the shadow now.</exception>
    public ShadowRecord Admit(ReleaseManifest manifest, ShadowRequest request)
    {
        var key = new ReleaseKey(manifest.Application, manifest.Version);
        if (request.Id is not { Length: 16 } || !request.Id.All(char.IsAsciiHexDigitLower))
            throw Invalid("id: write 16 lower-case hexadecimal digits.");
        if (request.Members is { } named && (!named.All(Cluster.IsAddress) || !named.Contains(self.Value)))
            throw Invalid($"members: list IPv4 addresses, including this node's {self.Value}.");
        string[] allowed = ParseOutbound(request.AllowOutbound ?? [], manifest);
        Version from = FindSource(key);
        bool usesCutover = manifest.Strategy == ReleaseStrategy.Cutover || versions.View.TrafficOf(key.Application).IsExclusive;
        var info = new ShadowInfo(
            key.Application,
            key.Version,
            from,
            request.Id,
            ShadowState.Preparing,
            ShadowPhase.Start,
            clock.GetUtcNow()
        )
        {
            IsTemporary = request.IsTemporary,
            ReadsOnly = request.ReadsOnly(manifest),
            AllowOutbound = allowed.Length > 0 ? allowed : null,
            MemoryLimit = MemoryOf(request, manifest),
            CpuLimit = CpusOf(request, manifest),
            PauseMilliseconds = usesCutover ? 0 : null,
            AvailableBytes = Math.Max(0, disk.Available),
        };
        return new ShadowRecord(info, Cluster.Sort(request.Members ?? [self.Value]), usesCutover)
        {
            Allowed = request.Members is null ? ShadowPhase.Ready : ShadowPhase.Start,
            Accept = request.Accept,
        };
    }

    /// <summary>The record that removes a shadow guest whose own record was lost.</summary>
    public ShadowRecord Orphan(GuestInfo guest)
    {
        string application = ShadowName.ApplicationOf(guest.Application);
        Version? from = versions.View.TrafficOf(application).Active;
        var info = new ShadowInfo(
            application,
            guest.Version,
            from ?? guest.Version,
            new string('0', 16),
            ShadowState.Removing,
            ShadowPhase.Start,
            guest.Started
        )
        {
            MemoryLimit = guest.MemoryLimit ?? DefaultMemory(),
            CpuLimit = 1,
        };
        return new ShadowRecord(info, [self.Value], UsesCutover: true) { NeedsCleanup = from < guest.Version };
    }

    /// <summary>Whether a version runs here as a real one, or is about to.</summary>
    public bool IsDeployed(ReleaseKey key) => versions.View.StateOf(key).ShallRun || upgrades.Find(key) is { IsOpen: true };

    private Version FindSource(ReleaseKey key)
    {
        VersionView view = versions.View;
        if (IsDeployed(key))
            throw new RefusalException(
                ProblemCode.VersionAlreadyRunning,
                $"{key} is deployed on this node, so it cannot run as a shadow.",
                "Use a higher version, or withdraw this one with Undo-AppUpgrade."
            );
        if (view.TrafficOf(key.Application).Active is not { } active || !view.Serves(key with { Version = active }))
            throw new RefusalException(
                ProblemCode.NoOlderVersion,
                $"No version of '{key.Application}' has clients on this node, so there is no state to copy.",
                "Choose a node that runs the application."
            );
        return active < key.Version
            ? active
            : throw new RefusalException(
                ProblemCode.NoOlderVersion,
                $"A shadow must be newer than the active version, which is {active}.",
                "Give the release a higher version."
            );
    }

    // A newer release may have dropped a port at which an older version or its gateway still listens.
    private HashSet<ManagedPort> PortsOf(ReleaseManifest manifest) =>
        [
            .. from key in versions.View.Running
            where key.Application == manifest.Application
            from port in releases.Find(key)?.Manifest.Gateway?.Ports ?? []
            select ManagedPort.Parse(port),
            .. ports.All.Where(port => port.Application == manifest.Application).Select(port => port.Managed),
        ];

    private string[] ParseOutbound(IReadOnlyList<string> texts, ReleaseManifest manifest)
    {
        if (texts.Count > OutboundRule.MaximalCount)
            throw Invalid($"allowOutbound: a shadow has at most {OutboundRule.MaximalCount} destinations.");
        try
        {
            OutboundRule[] rules = [.. texts.Select(text => OutboundRule.Parse(text ?? "")).Distinct()];
            HashSet<ManagedPort> own = PortsOf(manifest);
            foreach (OutboundRule rule in rules)
            {
                if (ShadowRequest.FindOutboundFault(rule, manifest, own) is { } fault)
                    throw Invalid($"The shadow cannot be allowed {rule}: {fault}");
            }
            return [.. rules.Select(rule => rule.ToString())];
        }
        catch (FormatException error)
        {
            throw Invalid($"allowOutbound: {error.Message}");
        }
    }

    private static long MemoryOf(ShadowRequest request, ReleaseManifest manifest)
    {
        if ((request.Memory ?? manifest.Memory) is not { } text)
            return DefaultMemory();
        return ReleaseRules.Memory(text, manifest.Isolation, out long bytes) is { } fault
            ? throw Invalid($"The shadow's memory: {fault}")
            : bytes;
    }

    private static double CpusOf(ShadowRequest request, ReleaseManifest manifest) =>
        request.FindCpuFault(manifest) is { } fault ? throw Invalid(fault.ToString())
        : manifest.Isolation == Isolation.Uml ? 1
        : request.Cpus ?? Math.Min(manifest.Cpus ?? double.MaxValue, Environment.ProcessorCount / 2.0);

    private static long DefaultMemory() => Math.Max(64, (MemoryStatus.AvailableBytes() / 2) >> 20) << 20;

    private static RefusalException Invalid(string title) => new(ProblemCode.InvalidRequest, title);
}

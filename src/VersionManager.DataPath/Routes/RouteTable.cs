using System.Collections.Frozen;
using System.Net;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Shadows;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routes;

/// <summary>
/// Everything that routing decides by: which versions run here, and which ports their applications have registered. Immutable;
/// the daemon makes a new table on each change and gives it to <see cref="Router.ApplyAsync"/>.
/// </summary>
public sealed class RouteTable
{
    /// <summary>A node on which nothing runs.</summary>
    public static readonly RouteTable Empty = new([], [], []);

    private readonly FrozenDictionary<uint, RouteGuest> _guestsByAddress;
    private readonly FrozenDictionary<(ulong Application, ulong Version), RouteGuest> _guestsByVersion;
    private readonly FrozenDictionary<ulong, RouteApplication> _applications;
    private readonly FrozenDictionary<int, RouteApplication> _ports;
    private readonly FrozenSet<(ulong Application, int Port)> _shadowPorts;

    /// <summary>A table of these applications, guests and ports.</summary>
    /// <exception cref="ArgumentException">A guest or port names an application that is not in the table; or two applications,
    /// guests or ports are the same; or two guests have one address.</exception>
    public RouteTable(
        IReadOnlyList<RouteApplication> applications,
        IReadOnlyList<RouteGuest> guests,
        IReadOnlyList<RoutePort> ports
    )
    {
        Applications = applications;
        Guests = [.. guests.Where(guest => !guest.IsShadow)];
        Shadows = [.. guests.Where(guest => guest.IsShadow)];
        Ports = [.. ports.Where(port => !ShadowName.IsShadow(port.Application))];
        ShadowPorts = [.. ports.Where(port => ShadowName.IsShadow(port.Application))];
        _applications = applications.ToFrozenDictionary(a => a.Id);
        _guestsByAddress = guests.ToFrozenDictionary(g => g.Address);
        _guestsByVersion = guests.ToFrozenDictionary(g => (ApplicationHash.Of(g.Application), g.VersionCode));
        _ports = Ports.ToFrozenDictionary(p => Key(p.Port.Protocol, p.Port.Port), p => Named(p.Application));
        _shadowPorts = ShadowPorts.Select(p => (Named(p.Application).Id, Key(p.Port.Protocol, p.Port.Port))).ToFrozenSet();
        foreach (RouteGuest guest in guests)
            guest.ApplicationEntry = Named(guest.Application);
        AcceptedPorts = Ports
            .Where(port => Named(port.Application).HasHostListeners && port.Port.Protocol == TransportProtocol.Tcp)
            .Select(port => port.Port)
            .ToHashSet();
        ScreenedPorts = Ports.Where(port => port.IsScreened).Select(port => port.Port).Except(AcceptedPorts).ToHashSet();
        Ip4OnlyPorts = Ports.Where(port => port.IsIp4Only).Select(port => port.Port).ToHashSet();
        RoutePort[] holding =
        [
            .. ports.Where(port => Named(port.Application).HoldsClients && !AcceptedPorts.Contains(port.Port)),
        ];
        ManagedPort[] held = [.. applications.SelectMany(application => application.HeldPorts)];
        HoldingPorts = holding.Select(port => port.Port).Concat(held).ToHashSet();
        PausedPorts = holding
            .Where(port => !guests.Any(guest => guest.Application == port.Application && guest.IsDefault))
            .Select(port => port.Port)
            .Concat(held)
            .ToHashSet();
        SharedPorts = holding
            .Where(port => Named(port.Application).SharesPorts)
            .Select(port => port.Port)
            .Concat(held)
            .ToHashSet();
    }

    /// <summary>The applications of which this node runs, or is about to run, a version, or knows a mark.</summary>
    public IReadOnlyList<RouteApplication> Applications { get; }

    /// <summary>The guests of real versions, ready or not.</summary>
    public IReadOnlyList<RouteGuest> Guests { get; }

    /// <summary>The guests with a <see cref="ShadowName"/>. Only the relay carries their flows.</summary>
    public IReadOnlyList<RouteGuest> Shadows { get; }

    /// <summary>The ports at which shadows reach each other. They are not registered on the node.</summary>
    public IReadOnlyList<RoutePort> ShadowPorts { get; }

    /// <summary>The managed ports.</summary>
    public IReadOnlyList<RoutePort> Ports { get; }

    /// <summary>Whether the host's input rules see the clients of guests' ephemeral ports.</summary>
    public bool ScreensEphemeralPorts { get; init; }

    /// <summary>The ports with <see cref="RoutePort.IsScreened"/> whose clients are forwarded.</summary>
    internal IReadOnlySet<ManagedPort> ScreenedPorts { get; }

    /// <summary>The ports with <see cref="RoutePort.IsIp4Only"/>.</summary>
    internal IReadOnlySet<ManagedPort> Ip4OnlyPorts { get; }

    /// <summary>The TCP ports of applications with <see cref="RouteApplication.HasHostListeners"/>.</summary>
    internal IReadOnlySet<ManagedPort> AcceptedPorts { get; }

    /// <summary>The other ports of applications with <see cref="RouteApplication.HoldsClients"/>.</summary>
    internal IReadOnlySet<ManagedPort> HoldingPorts { get; }

    /// <summary>Those of them whose clients wait now, because no default version is ready.</summary>
    internal IReadOnlySet<ManagedPort> PausedPorts { get; }

    /// <summary>Those of them whose applications have <see cref="RouteApplication.SharesPorts"/>.</summary>
    internal IReadOnlySet<ManagedPort> SharedPorts { get; }

    /// <summary>Whether another table has the same ports, and the same guests in the same state.</summary>
    internal bool HasSameGuestsAndPorts(RouteTable other)
    {
        return Ports.SequenceEqual(other.Ports) && Guests.Select(StateOf).SequenceEqual(other.Guests.Select(StateOf));

        static (string, Version, uint, bool) StateOf(RouteGuest guest) =>
            (guest.Application, guest.Version, guest.Address, guest.Ready);
    }

    /// <summary>Whether a guest of an earlier table still has its address.</summary>
    internal bool StillHas(RouteGuest guest) =>
        GuestAt(guest.Address) is { } now && now.Application == guest.Application && now.Version == guest.Version;

    /// <summary>The guest of a version, ready or not; null if there is none.</summary>
    internal RouteGuest? GuestOf(ReleaseKey key) => GuestOf(ApplicationHash.Of(key.Application), VersionCode.Encode(key.Version));

    /// <summary>The guest with that private address, in host byte order; null where there is none.</summary>
    public RouteGuest? GuestAt(uint privateAddress) => _guestsByAddress.GetValueOrDefault(privateAddress);

    /// <summary>The guest of a version, ready or not; null where there is none.</summary>
    /// <param name="applicationId"><see cref="ApplicationHash.Of"/> of the application's name.</param>
    /// <param name="versionCode">The version as <see cref="VersionCode"/> writes it.</param>
    public RouteGuest? GuestOf(ulong applicationId, ulong versionCode) =>
        _guestsByVersion.GetValueOrDefault((applicationId, versionCode));

    /// <summary>Whether the application with that <see cref="ApplicationHash"/> has a guest.</summary>
    internal bool HasGuestOf(ulong applicationId) => _guestsByVersion.Keys.Any(key => key.Application == applicationId);

    /// <summary>The application with that <see cref="ApplicationHash"/>; null where there is none.</summary>
    public RouteApplication? ApplicationOf(ulong applicationId) => _applications.GetValueOrDefault(applicationId);

    /// <summary>The current entry of a guest's application: the one that the guest has is as old as the guest's table.</summary>
    internal RouteApplication ApplicationOf(RouteGuest guest) =>
        ApplicationOf(guest.ApplicationEntry.Id) ?? guest.ApplicationEntry;

    /// <summary>The application with that name, in UTF-8; null where there is none.</summary>
    public RouteApplication? ApplicationNamed(ReadOnlySpan<byte> name)
    {
        foreach (RouteApplication application in Applications)
            if (name.SequenceEqual(application.NameBytes))
                return application;
        return null;
    }

    /// <summary>The application that registered a port; null where none did.</summary>
    public RouteApplication? OwnerOf(TransportProtocol protocol, int port) => _ports.GetValueOrDefault(Key(protocol, port));

    /// <summary>The same for the flows of one application: a shadow owns the ports of its release.</summary>
    internal RouteApplication? OwnerOf(TransportProtocol protocol, int port, ulong applicationId) =>
        IsShadowPort(applicationId, protocol, port) ? ApplicationOf(applicationId) : OwnerOf(protocol, port);

    /// <summary>Whether the application is a shadow that has the port.</summary>
    internal bool IsShadowPort(ulong applicationId, TransportProtocol protocol, int port) =>
        _shadowPorts.Count > 0 && _shadowPorts.Contains((applicationId, Key(protocol, port)));

    private static int Key(TransportProtocol protocol, int port) => ((int)protocol << 16) | port;

    private RouteApplication Named(string name) =>
        _applications.GetValueOrDefault(ApplicationHash.Of(name))
        ?? throw new ArgumentException($"Application '{name}' is not in the table.");
}

/// <summary>An application on this node.</summary>
/// <param name="Name">Its name, at most <see cref="ApplicationHash.MaximalNameLength"/> bytes of UTF-8.</param>
/// <param name="Maximal">The highest version that this node runs and announces, or null while it runs none.</param>
/// <param name="Default">The default version; null where there is none, and messages without a header find nobody.</param>
/// <param name="Marks">The digest of the application's marks that this node knows: <see cref="VersionMark.Digest"/>.</param>
public sealed record RouteApplication(string Name, Version? Maximal, Version? Default, ulong Marks = 0)
{
    /// <summary><see cref="ApplicationHash.Of"/> of the name.</summary>
    public ulong Id { get; } = ApplicationHash.Of(Name);

    /// <summary>What stands for the release of <see cref="Maximal"/>: equal for equal releases, wherever they run. Null where
    /// peers are not told.</summary>
    public string? Release { get; init; }

    /// <summary>The version that gets selected new clients instead of <see cref="Default"/>; null for none.</summary>
    public CanaryRoute? Canary { get; init; }

    /// <summary>Whether new clients wait, instead of being refused, while there is no <see cref="Default"/>.</summary>
    public bool HoldsClients { get; init; }

    /// <summary>Whether the host accepts its TCP clients, so that the rules neither forward nor hold them.</summary>
    public bool HasHostListeners { get; init; }

    /// <summary>Whether a service of the host is giving up or taking over the ports. Its new clients wait too.</summary>
    public bool SharesPorts { get; init; }

    /// <summary>Ports of the host, not managed ones, whose new clients wait while one listener replaces another.</summary>
    public IReadOnlyList<ManagedPort> HeldPorts { get; init; } = [];

    /// <summary>Whether guests of other nodes are fenced like clients, because each node has its own data.</summary>
    public bool FencesPeers { get; init; }

    /// <summary>Whether any of its releases has <c>loopbackClients</c>, so that the next default version may.</summary>
    public bool LoopbackClients { get; init; }

    /// <summary><see cref="Maximal"/> as a code.</summary>
    public ulong MaximalCode { get; } = Maximal is null ? VersionCode.None : VersionCode.Encode(Maximal);

    internal byte[] NameBytes { get; } = Encoding.UTF8.GetBytes(Name);
}

/// <summary>A guest that routing knows. List it as soon as it boots, so that its version is known from its first
/// packet.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The guest's version.</param>
/// <param name="PrivateAddress">The private address of the guest's slot.</param>
/// <param name="Ready">Whether the application listens on its ports: only then does the guest get flows from peers.</param>
/// <param name="Predecessor">The private address of the guest that it reaches at <see cref="WellKnown.PredecessorAddress"/>, or
/// null.</param>
public sealed record RouteGuest(
    string Application,
    Version Version,
    IPAddress PrivateAddress,
    bool Ready,
    IPAddress? Predecessor = null
)
{
    /// <summary>Whether the guest has the host's IPv6 address too.</summary>
    public bool HasIp6 { get; init; }

    /// <summary>Whether its release has <c>loopbackClients</c>.</summary>
    public bool LoopbackClients { get; init; }

    /// <summary>Whether its cluster serves with another version. It must not reach a member that runs on a host.</summary>
    public bool IsInactiveMember { get; init; }

    /// <summary>Whether the guest is a shadow.</summary>
    public bool IsShadow { get; } = ShadowName.IsShadow(Application);

    /// <summary>The private address in host byte order.</summary>
    public uint Address { get; } = Ipv4.ToUInt32(PrivateAddress);

    /// <summary><see cref="Version"/> as a code.</summary>
    public ulong VersionCode { get; } = Contracts.VersionCode.Encode(Version);

    internal RouteApplication ApplicationEntry { get; set; } = null!;

    /// <summary>Whether the guest gets new flows from other nodes' guests. Valid once it is in a table.</summary>
    public bool TakesPeers => ApplicationEntry.FencesPeers ? IsDefault : Ready;

    /// <summary>Whether the guest gets new clients.</summary>
    internal bool IsDefault => Ready && Version == ApplicationEntry.Default;

    /// <summary>The clients that the guest gets as a canary; null if it is none.</summary>
    internal CanaryRule? Canary =>
        Ready && ApplicationEntry.Canary is { } canary && canary.Version == Version ? canary.Rule : null;

    internal VersionCounters? Counters { get; set; }

    /// <summary>The header of a datagram between the guest and a peer.</summary>
    internal DatagramHeader Header(DatagramKind kind, ushort source, ushort destination) =>
        new()
        {
            Kind = kind,
            SourcePort = source,
            DestinationPort = destination,
            Application = ApplicationEntry.Id,
            SenderVersion = VersionCode,
            MaximalVersion = ApplicationEntry.MaximalCode,
            Marks = ApplicationEntry.Marks,
        };
}

/// <summary>A managed port and the application that registered it.</summary>
/// <param name="Port">The port.</param>
/// <param name="Application">The application's name.</param>
public sealed record RoutePort(ManagedPort Port, string Application)
{
    /// <summary>Whether the host's input rules see the first packet of each client from another host.</summary>
    public bool IsScreened { get; init; }

    /// <summary>Whether the relay serves IPv6 clients only at <c>::1</c>.</summary>
    public bool IsIp4Only { get; init; }
}

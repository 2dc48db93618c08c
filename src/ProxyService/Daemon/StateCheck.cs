using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Peers;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Networking;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Membership;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Opens a data folder with the daemon's own readers, without changing or locking it.</summary>
internal static class StateCheck
{
    /// <summary>One message for each file that this daemon cannot read.</summary>
    public static IReadOnlyList<string> FindProblems(string dataFolder, NodeNetwork network)
    {
        var folder = new DataFolder(dataFolder) { IsReadOnly = true };
        var guests = new GuestOptions { NodeId = "", DataFolder = dataFolder };
        TimeProvider clock = TimeProvider.System;
        Action[] readers =
        [
            () => NodeIdentity.LoadOrCreate(folder, guests: null),
            () => new GuestTable(guests, network, clock, folder.Health, isReadOnly: true).Load(),
            () => new VersionsFile(folder, clock).Load(),
            () => new PeerStore(folder, clock).Load(),
            () => new VersionPortStore(folder, clock).Load(),
            () => _ = new CrashCounts(folder, clock),
            () => _ = new FollowTable(folder, clock),
            () => _ = new CutoverEvidence(folder, new StatusBoard(clock), clock),
            () => _ = new UpgradeTable(folder, clock),
            () => _ = new MigrationTable(folder, clock),
            () => _ = new HandoverTable(folder, clock),
            () => _ = new ShadowTable(folder, clock),
            () => _ = new RolloutTable(folder, clock),
            () => SchemaMigrationTable.Check(folder, clock),
            () => _ = new GatewayStore(folder, clock),
            () => _ = new GrantStore(folder, clock),
            () => _ = new SettingStore(folder, clock),
            () => _ = new PortRegistry(folder, network.Address, clock, NullLogger<PortRegistry>.Instance),
            () => _ = new FleetMembership(folder, network.KnownAs, new PeerAuthentication(), clock),
        ];
        return [.. readers.Select(ProblemOfState).Concat(Manifests(folder).Select(ProblemOfManifest)).OfType<string>()];
    }

    private static string? ProblemOfState(Action read)
    {
        try
        {
            read();
            return null;
        }
        catch (Exception error) when (error is InvalidDataException or NewerStateException)
        {
            return error.Message;
        }
    }

    private static IEnumerable<string> Manifests(DataFolder folder) =>
        Directory.Exists(folder.Releases)
            ? Directory
                .GetDirectories(folder.Releases)
                .SelectMany(Directory.GetDirectories)
                .Select(release => Path.Combine(release, WellKnown.ManifestName))
                .Where(File.Exists)
            : [];

    private static string? ProblemOfManifest(string path)
    {
        try
        {
            ReleaseManifestReader.Read(File.ReadAllBytes(path));
            return null;
        }
        catch (Exception error) when (error is ReleaseFormatException or IOException)
        {
            return $"{path} cannot be read: {error.Message.ReplaceLineEndings(" ")}";
        }
    }
}

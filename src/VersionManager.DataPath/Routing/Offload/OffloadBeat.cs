using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>The heartbeats of nodes, by which each says what it runs.</summary>
internal static class OffloadBeat
{
    /// <summary>The heartbeat of a node with this table.</summary>
    public static OffloadMessage Of(RouteTable table) =>
        new(
            OffloadMessageKind.Beat,
            Maximal: table.Applications.Where(a => a.Maximal is not null).ToDictionary(a => a.Name, a => a.Maximal!),
            Marks: table.Applications.Where(a => a.Marks != 0).ToDictionary(a => a.Name, a => a.Marks),
            Releases: table.Applications.Where(a => a.Release is not null).ToDictionary(a => a.Name, a => a.Release!)
        );

    /// <summary>Announces what a peer's heartbeat says.</summary>
    public static void Heard(RouterContext context, uint peer, OffloadMessage message)
    {
        if (context.Options.Authentication.IsOlder(peer))
            return;
        RouteTable table = context.Table;
        IReadOnlyDictionary<string, Version> maximal = message.Maximal ?? ImmutableDictionary<string, Version>.Empty;
        IReadOnlyDictionary<string, ulong> marks = message.Marks ?? ImmutableDictionary<string, ulong>.Empty;
        foreach (string application in maximal.Keys.Union(marks.Keys, StringComparer.Ordinal))
        {
            ulong id = ApplicationHash.Of(application);
            ulong code =
                maximal.GetValueOrDefault(application) is { } version && VersionCode.Fits(version)
                    ? VersionCode.Encode(version)
                    : VersionCode.None;
            context.Announcer.Seen(
                peer,
                application,
                id,
                code,
                marks.GetValueOrDefault(application),
                table.ApplicationOf(id)?.Marks ?? 0,
                Environment.TickCount64
            );
        }
        if (message.Releases is { } releases)
            context.Options.Observer.Runs(
                Ipv4.ToAddress(peer),
                releases
                    .Where(release => maximal.ContainsKey(release.Key))
                    .ToDictionary(release => new ReleaseKey(release.Key, maximal[release.Key]), release => release.Value)
            );
    }
}

using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Poolers;

/// <summary>The connection pooler that an application asks for.</summary>
/// <param name="Release">The version whose files start it.</param>
/// <param name="Port">The port at which clients reach it.</param>
/// <param name="Manifest">Its guest.</param>
internal sealed record PoolerPlan(ReleaseKey Release, ManagedPort Port, ReleaseManifest Manifest)
{
    private const string PortVariable = PoolerName.PortVariable;

    /// <summary>Whether a release can run a pooler, and pause it for a restart.</summary>
    public static bool IsOfferedBy(ReleaseManifest manifest) => manifest.Files.Any(file => file.Path == PoolerName.Program);

    /// <summary>The settings whose change needs a restart of the server, unlike those of the release's pooler.</summary>
    public static string[] OfServer(ReleaseManifest? manifest, IEnumerable<string> names) =>
        [.. names.Where(name => manifest is null || !IsOfferedBy(manifest) || !Reads(name))];

    /// <summary>The text of the port that a release asks for; null for none.</summary>
    public static string? PortOf(ReleaseManifest manifest, IReadOnlyDictionary<string, string> settings) =>
        IsOfferedBy(manifest) && Variables(manifest, settings).GetValueOrDefault(PortVariable) is { Length: > 0 } port
            ? port
            : null;

    /// <summary>The pooler of the first release that asks for one; null if none does.</summary>
    /// <param name="wanted">The releases that should run, the active one first.</param>
    /// <param name="settings">The application's settings.</param>
    /// <exception cref="RefusalException">The port is not valid, or the guest cannot share files with a pooler.</exception>
    public static PoolerPlan? Of(IEnumerable<ReleaseManifest> wanted, IReadOnlyDictionary<string, string> settings)
    {
        if (wanted.FirstOrDefault(manifest => PortOf(manifest, settings) is not null) is not { } release)
            return null;
        string text = PortOf(release, settings)!;
        if (!ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) || text[0] == '0')
            throw new RefusalException(ProblemCode.InvalidRequest, $"{PortVariable} must be a port number, not '{text}'.");
        if (release.Isolation == Isolation.Uml)
            throw new RefusalException(
                ProblemCode.InvalidRequest,
                $"{PortVariable} needs the isolation 'namespace', and {release.Application} {release.Version} has 'uml'."
            );
        var port = new ManagedPort(TransportProtocol.Tcp, number);
        return new PoolerPlan(
            new ReleaseKey(release.Application, release.Version),
            port,
            new ReleaseManifest
            {
                Application = PoolerName.Of(release.Application),
                Version = release.Version,
                Start = [PoolerName.Program],
                // The pooler shares files with the server, but has another application's name.
                User =
                    release.HasOwnUser() && ApplicationUser.Of(release.Application) is var own
                        ? FormattableString.Invariant($"{own.Id}:{own.Group}")
                        : release.User,
                Path = release.Path,
                Root = release.Root,
                Usr = release.Usr,
                Environment = Variables(release, settings),
                Ports = [port.ToString()],
                HostPorts = [.. release.Ports.Except([port.ToString()])],
                LoopbackClients = true,
                ReadOnlyRoot = true,
            }
        );
    }

    private static bool Reads(string name) => name is PortVariable or "POOLER_PROGRAM";

    // The pooler gets none of the server's secrets.
    private static Dictionary<string, string> Variables(ReleaseManifest manifest, IReadOnlyDictionary<string, string> settings) =>
        settings.UnionBy(manifest.Environment, variable => variable.Key).Where(variable => Reads(variable.Key)).ToDictionary();
}

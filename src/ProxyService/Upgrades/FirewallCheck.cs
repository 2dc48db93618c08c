using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Reads the host's firewall, and finds the forward rules that would drop the clients of a release's ports.</summary>
internal delegate Task<Finding[]> FindDroppedClients(ReleaseManifest release, CancellationToken cancellation);

/// <summary>Refuses an application's first start on a host whose firewall would keep its clients away. A later version
/// changes nothing about that, and an import has its own check.</summary>
internal sealed class FirewallCheck(VersionTable versions, SettingStore settings, FindDroppedClients find)
{
    /// <exception cref="RefusalException">The version must not start.</exception>
    public async Task RequireAsync(UpgradeContext context, Release release, CancellationToken cancellation)
    {
        string application = release.Key.Application;
        if (context.IsRestart || context.IsImport || release.HasServed || versions.View.Wanted(application) is not null)
            return;
        Consent consent = StateRules
            .AcceptedBy(release.Manifest)
            .With(Consent.Parse(settings.EnvironmentOf(application).GetValueOrDefault(Consent.Setting)).Names);
        Finding[] judged = consent.Judge(await find(release.Manifest, cancellation));
        // The command's -Accept does not reach an upgrade, which may also have come from a peer. The commands end the message.
        if (Array.Find(judged, finding => finding.Severity == Severity.Refusal) is { } refusal)
            throw new RefusalException(
                ProblemCode.PortNotAllowed,
                $"{release.Key} was not started. To start it regardless, add {refusal.Id} to its setting {Consent.Setting}. "
                    + refusal.Message
            );
    }
}

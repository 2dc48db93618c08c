using System.Collections.Immutable;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Tests.Rollouts;

namespace VersionManager.Fleet.Tests.Deployments;

internal sealed record Configuration(ImmutableDictionary<string, SetSettingRequest> Settings, SetGatewayRequest Gateway);

/// <summary>What a daemon stores and runs of one application.</summary>
internal sealed class ModelHost(int number)
{
    public string Name { get; set; } = $"n{number}";
    public string Address { get; } = $"192.0.2.{number}";
    public bool IsInstalled { get; set; }
    public bool IsDown { get; set; }
    public Configuration Stored { get; set; } = new([], GatewayChanges.Of(null));
    public Configuration? Checkpoint { get; set; }
    public DeploymentRecord? Record { get; set; }

    /// <summary>The settings with which each running version was started. The highest version is active.</summary>
    public Dictionary<Version, ImmutableDictionary<string, SetSettingRequest>> Running { get; } = [];

    public Version? Active => Running.Keys.Max();

    public NodeState Observe(string salt)
    {
        var snapshot = new NodeSnapshot(Name, Address) { SupportsPruning = true };
        if (IsDown || !IsInstalled)
            return IsDown ? new(snapshot with { Error = $"{Name} is down." }) : NodeState.Bare(snapshot, number);
        AppVersionInfo[] versions =
        [
            .. Running.Keys.Select(version =>
                Fleets.Known(version) with
                {
                    PendingSettings = Pending(version),
                    IsRestartable = true,
                }
            ),
        ];
        var secrets = Stored.Settings.Where(entry => entry.Value.IsSecret);
        return new(snapshot with { Versions = versions, Active = Active })
        {
            Host = new(Address, Name, Name),
            Deployment = new(
                Record,
                Checkpoint is not null,
                secrets.ToDictionary(s => s.Key, s => SettingRules.Digest(salt, s.Value.Value))
            ),
            Settings =
            [
                .. Stored.Settings.Select(s => new SettingInfo(
                    "web",
                    s.Key,
                    s.Value.IsSecret ? null : s.Value.Value,
                    s.Value.IsSecret,
                    default
                )),
            ],
            Gateway = Stored.Gateway,
        };
    }

    public string[] Pending(Version version) =>
        [
            .. Stored
                .Settings.Keys.Union(Running[version].Keys)
                .Where(name => Stored.Settings.GetValueOrDefault(name)?.Value != Running[version].GetValueOrDefault(name)?.Value),
        ];

    public void Set(string name, SetSettingRequest? value) =>
        Stored = Stored with { Settings = value is null ? Stored.Settings.Remove(name) : Stored.Settings.SetItem(name, value) };

    public void Set(SetGatewayRequest change)
    {
        SetGatewayRequest old = Stored.Gateway,
            https = change.DisableHttps || change.CertificatePath is not null ? change : old;
        SetGatewayRequest journal = change.Journal is null ? old : change;
        Stored = Stored with
        {
            Gateway = new(https.CertificatePath, https.KeyPath, https.HttpsPort, change.TrustedProxies ?? old.TrustedProxies)
            {
                Journal = journal.Journal,
                JournalBytes = journal.JournalBytes,
                Voting = false,
            },
        };
    }

    public void Restore() => (Stored, Checkpoint) = (Checkpoint ?? Stored, null);
}

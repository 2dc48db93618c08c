using System.Collections.Immutable;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Tests.Rollouts;
using VersionManager.ProxyService.Settings;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>What a daemon stores and runs of one application.</summary>
internal sealed class ModelHost(int number)
{
    public string Name { get; set; } = $"n{number}";
    public string Address { get; } = $"192.0.2.{number}";
    public bool IsInstalled { get; set; }
    public bool IsDown { get; set; }
    public VersionSettings Store { get; set; } = new(new("web", [], []), []);
    public SetGatewayRequest Gateway { get; private set; } = GatewayChanges.Of(null);
    public ImmutableDictionary<string, SetSettingRequest> Settings => ByName(Store.ReturnTo(Active).Current);

    public DeploymentRecord? Record
    {
        get => Store.ReturnTo(Active).History.Deployment;
        set => Store = Store with { History = Store.History with { Deployment = value } };
    }

    /// <summary>The settings with which each running version was started. The highest version is active.</summary>
    public Dictionary<Version, ImmutableDictionary<string, SetSettingRequest>> Running { get; } = [];

    public bool RunsWorker { get; set; } = true;

    /// <summary>The shared folders by their guest paths.</summary>
    public Dictionary<string, FolderInfo> Folders { get; } = [];

    /// <summary>The host path behind each guest path of each running version.</summary>
    public Dictionary<Version, Dictionary<string, string>> Mounts { get; } = [];

    /// <summary>The host path of each file's folder.</summary>
    public Dictionary<string, string> Files { get; } = [];

    public IReadOnlyList<string> ActiveShares { get; private set; } = [];

    public Version? Active => Running.Keys.Max();

    public NodeState Observe(string salt)
    {
        var snapshot = new NodeSnapshot(Name, Address);
        if (IsDown || !IsInstalled)
            return IsDown
                ? new(snapshot with { Error = $"{Name} is down." })
                : NodeState.Bare(snapshot, number) with
                {
                    KeptSettings = [.. Settings.Keys],
                };
        AppVersionInfo[] versions =
        [
            .. Running.Keys.Select(version =>
                Fleets.Known(version) with
                {
                    PendingSettings = Pending(version),
                    PendingFolders =
                    [
                        .. Folders.Keys.Where(path => Mounts[version].GetValueOrDefault(path) != Folders[path].HostPath),
                    ],
                    IsRestartable = true,
                }
            ),
        ];
        var secrets = Settings.Where(entry => entry.Value.IsSecret);
        return new(snapshot with { Versions = versions, Active = Active })
        {
            Host = new(Address, Name, Name),
            Deployment = new(
                Record,
                Store.History.Checkpoint is not null,
                secrets.ToDictionary(s => s.Key, s => SettingRules.Digest(salt, s.Value.Value))
            )
            {
                Replaced = [.. (Store.ReturnTo(Active).History.Releases ?? []).Select(change => change.Describe())],
                RunsWorker = RunsWorker,
            },
            Settings =
            [
                .. Settings.Select(s => new SettingInfo(
                    "web",
                    s.Key,
                    s.Value.IsSecret ? null : s.Value.Value,
                    s.Value.IsSecret,
                    default
                )),
            ],
            Gateway = Gateway,
            Folders =
            [
                .. Folders.Values.Select(folder =>
                    folder with
                    {
                        IsActive = ActiveShares.Contains(folder.GuestPath),
                        HasFiles = Files.ContainsValue(folder.HostPath),
                    }
                ),
            ],
        };
    }

    public string[] Pending(Version version) =>
        SettingHistory.Differences(Store.Of(version), [.. Running[version].Select(s => ToSetting(s.Key, s.Value))]);

    public void Start(Version version)
    {
        Running[version] = ByName(Store.Of(version));
        Mounts[version] = Folders.ToDictionary(folder => folder.Key, folder => folder.Value.HostPath);
    }

    public void Share(IReadOnlyList<string> paths)
    {
        ActiveShares = paths;
        foreach (string path in paths)
            Folders.TryAdd(path, new("web", FolderKind.Shared, "/shared" + path, IsGranted: false) { GuestPath = path });
    }

    public void Grant(FolderGrant grant) =>
        Folders[grant.GuestPath!] = new("web", FolderKind.Shared, grant.HostPath, IsGranted: true)
        {
            GuestPath = grant.GuestPath,
        };

    public void Set(string name, SetSettingRequest? value)
    {
        Setting? setting = value is null ? null : ToSetting(name, value);
        Store = new(
            Store.History.After(name, setting, noRollback: false),
            [.. Store.Current.Where(s => s.Name != name).Append(setting).OfType<Setting>()]
        );
    }

    public void Set(SetGatewayRequest change)
    {
        SetGatewayRequest https = change.DisableHttps || change.CertificatePath is not null ? change : Gateway;
        SetGatewayRequest journal = change.Journal is null ? Gateway : change;
        Gateway = new(https.CertificatePath, https.KeyPath, https.HttpsPort, change.TrustedProxies ?? Gateway.TrustedProxies)
        {
            Journal = journal.Journal,
            JournalBytes = journal.JournalBytes,
            Voting = false,
        };
    }

    public void Save(SetDeploymentRequest request) =>
        Store = request.Checkpoint ? Store.Begin(request.Record, Active, Gateway, null) : Store.Commit(request, default);

    public void Restore()
    {
        if (Store.History.Checkpoint is { } checkpoint)
            (Store, Gateway) = (Store.Abandon() with { Current = checkpoint.Settings }, checkpoint.Gateway);
    }

    private static Setting ToSetting(string name, SetSettingRequest value) =>
        new("web", name, value.Value, value.IsSecret, default);

    private static ImmutableDictionary<string, SetSettingRequest> ByName(IEnumerable<Setting> settings) =>
        settings.ToImmutableDictionary(s => s.Name, s => new SetSettingRequest(s.Value, s.IsSecret));
}

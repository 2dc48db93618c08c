using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Contracts.Units;
using VersionManager.Guests;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Recovery;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Daemon;

/// <summary>The node's guests, as operations use them.</summary>
internal sealed class GuestHost : IGuestHost
{
    private static readonly TimeSpan ListeningTimeout = TimeSpan.FromSeconds(10);

    private readonly GuestManager _guests;
    private readonly SettingStore _settings;
    private readonly GrantStore? _grants;

    /// <summary>What an application's guests keep of its imported unit.</summary>
    public Func<string, UnitConfinement?> ConfinementOf { get; init; } = _ => null;

    /// <summary>A host of the guests of <paramref name="guests"/>.</summary>
    public GuestHost(GuestManager guests, SettingStore settings, GrantStore? grants = null)
    {
        (_guests, _settings, _grants) = (guests, settings, grants);
        guests.Failed += guest =>
        {
            if (IsVersion(guest))
                Ended?.Invoke(new ReleaseKey(guest.Application, guest.Version), guest.Reason ?? "it exited.");
        };
        guests.WorkerCrashed += (guest, status) =>
            WorkerCrashed?.Invoke(new ReleaseKey(guest.Application, guest.Version), $"The worker exited with status {status}.");
        guests.Changed += () => Changed?.Invoke();
    }

    /// <inheritdoc/>
    public event Action<ReleaseKey, string>? Ended;

    /// <inheritdoc/>
    public event Action<ReleaseKey, string>? WorkerCrashed;

    /// <inheritdoc/>
    public event Action? Changed;

    /// <inheritdoc/>
    public event Action<ReleaseManifest>? Booting;

    /// <inheritdoc/>
    public IReadOnlyList<GuestInfo> All => [.. _guests.Guests.Where(IsVersion).Select(guest => guest.ToInfo())];

    /// <inheritdoc/>
    public IReadOnlyList<GuestInfo> Poolers =>
        [.. _guests.Guests.Where(guest => PoolerName.IsPooler(guest.Application)).Select(guest => guest.ToInfo())];

    /// <inheritdoc/>
    public IReadOnlyList<AcceptingGuest> Accepting =>
        [
            .. _guests
                .Guests.Where(guest => guest.Spec.UsesHostListeners && guest.State != GuestState.Failed)
                .Select(AcceptingGuest.Of),
        ];

    /// <inheritdoc/>
    public async Task<PageResponse> GetPageAsync(ReleaseKey key, PageRequest request, TimeSpan timeout) =>
        All.Of(key) is { State: GuestState.Running } guest
            ? await PageClient.GetAsync(guest.PrivateAddress, request, timeout)
            : PageResponse.None;

    /// <inheritdoc/>
    public void ForgetPooler(string name) => _guests.ForgetPooler(name);

    /// <inheritdoc/>
    public IReadOnlyList<string> PendingFoldersOf(ReleaseKey key) =>
        _guests.Find(key.Application, key.Version) is { } guest ? PendingFolders.Of(guest) : [];

    /// <inheritdoc/>
    public IReadOnlyList<GuestInfo> Shadows =>
        [.. _guests.Guests.Where(guest => guest.Spec.Shadow is not null).Select(guest => guest.ToInfo())];

    /// <inheritdoc/>
    public IReadOnlyList<GuestInfo> OneOffs =>
        [.. _guests.Guests.Where(guest => guest.Spec.IsOneOff).Select(guest => guest.ToInfo())];

    /// <inheritdoc/>
    public Version? PredecessorOf(ReleaseKey key) => _guests.Find(key.Application, key.Version)?.Spec.Predecessor?.Version;

    /// <inheritdoc/>
    public string LogPath(ReleaseKey key) => _guests.LogPath(key.Application, key.Version);

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> PredecessorVariables(ReleaseKey key, Version from) =>
        GuestLayout.OfPredecessor(Require(key), from);

    /// <inheritdoc/>
    public Task BootAsync(
        Release release,
        Release? predecessor,
        Isolation isolation,
        bool usesHostListeners,
        CancellationToken cancellation
    ) =>
        BootAsync(
            new GuestSpec(release.Manifest, release.Tree, isolation, predecessor?.Manifest)
            {
                UsesHostListeners = usesHostListeners,
            },
            cancellation
        );

    /// <inheritdoc/>
    public Task BootShadowAsync(Release release, Release? predecessor, ShadowSpec shadow, CancellationToken cancellation) =>
        BootAsync(
            new GuestSpec(release.Manifest, release.Tree, release.Manifest.Isolation, predecessor?.Manifest) { Shadow = shadow },
            cancellation
        );

    /// <inheritdoc/>
    public Task BootOneOffAsync(Release release, Isolation isolation, CancellationToken cancellation)
    {
        // Empty state folders would make a version that never ran look like a source for migrations.
        ReleaseManifest manifest = HasState(release.Key) ? release.Manifest : release.Manifest with { State = [] };
        return BootAsync(new GuestSpec(manifest, release.Tree, isolation) { IsOneOff = true }, cancellation);
    }

    /// <inheritdoc/>
    public void KillShadow(ReleaseKey key) => _guests.Find(key.Application, key.Version)?.KillShadow();

    /// <inheritdoc/>
    public Task InstallAsync(ReleaseKey key, CancellationToken cancellation) =>
        ExplainAsync(() => _guests.InstallAsync(Require(key), cancellation));

    /// <inheritdoc/>
    public Task StartAsync(ReleaseKey key, CancellationToken cancellation) =>
        ExplainAsync(() => _guests.StartAsync(Require(key), cancellation));

    /// <inheritdoc/>
    public Task<CommandResult> RunAsync(ReleaseKey key, GuestCommand command, CancellationToken cancellation) =>
        new RedactedCommand(command, () => _settings.RedactorOf(ShadowName.ApplicationOf(key.Application))).RunAsync(redacted =>
            ExplainAsync(() => _guests.RunAsync(Require(key), redacted, cancellation))
        );

    /// <inheritdoc/>
    public async Task<IReadOnlySet<ManagedPort>> ListeningAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        bool onLoopback,
        CancellationToken cancellation
    )
    {
        Guest guest = Require(key);
        if (guest is { Spec.Isolation: Isolation.Namespace } && guest.ToInfo().Pid is > 0 and var process)
            return ListeningPorts.Find(
                process,
                ports,
                onLoopback,
                onlyLocalhost: onLoopback && guest.Spec.Manifest.LoopbackClients
            );
        var command = GuestCommand.Run(ListeningPorts.Command(ports), ListeningTimeout);
        // Not redacted: a short secret could match a port number.
        CommandResult result = await ExplainAsync(() => _guests.RunAsync(guest, command, cancellation));
        return ListeningPorts.Parse(result.Output.Split('\n'), onLoopback);
    }

    /// <inheritdoc/>
    public Task EndCommandAsync(ReleaseKey key, string name, TimeSpan grace, CancellationToken cancellation) =>
        ExplainAsync(() =>
            _guests.Find(key.Application, key.Version) is ({ State: GuestState.Running } or { Spec.IsOneOff: true }) and var guest
                ? _guests.EndCommandAsync(guest, name, grace, cancellation)
                : Task.CompletedTask
        );

    /// <inheritdoc/>
    public void SetWeight(ReleaseKey key, int percent)
    {
        if (_guests.Find(key.Application, key.Version) is { Spec.Shadow: null } guest)
            _guests.SetWeight(guest, percent);
    }

    /// <inheritdoc/>
    public (string? Warning, IReadOnlyList<string>? UnsavedFolders) InspectStorage(ReleaseKey key, DateTimeOffset since)
    {
        if (_guests.Find(key.Application, key.Version) is not { State: GuestState.Running } guest)
            return default;
        if (VolatileFiles.FindFolders(guest, since) is not [_, ..] folders)
            return (guest.HiddenDataWarning, null);
        string warning = TerminalText.EscapeLine(
            $"It writes to {string.Join(", ", folders)}, outside its state folders. Those files are in memory, and are lost "
                + "when the guest stops. Write data to a state folder (New-AppRelease -State), and other files to "
                + $"a scratch folder (-Scratch). {guest.HiddenDataWarning}".TrimEnd()
        );
        string[] unsaved =
        [
            .. folders.Where(folder => !VolatileFiles.IsDisposable(folder)).Select(folder => TerminalText.EscapeLine(folder)),
        ];
        return unsaved is [] ? (warning, null) : ($"{warning} {AppHealthInfo.FilesInMemory}", unsaved);
    }

    /// <inheritdoc/>
    public HeldFiles? HoldFiles(ReleaseKey key) =>
        _guests.Find(key.Application, key.Version) is { State: GuestState.Running } guest ? HeldFiles.Of(guest) : null;

    /// <inheritdoc/>
    public bool HasState(ReleaseKey key) => _guests.HasState(key.Application, key.Version);

    /// <inheritdoc/>
    public async Task StopAsync(ReleaseKey key, TimeSpan grace, CancellationToken cancellation)
    {
        if (_guests.Find(key.Application, key.Version) is { } guest)
            await _guests.StopAsync(guest, grace, cancellation);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> RepairLinksAsync(CancellationToken cancellation) => _guests.RepairLinksAsync(cancellation);

    /// <inheritdoc/>
    public Task RemoveStateAsync(ReleaseKey key, CancellationToken cancellation) =>
        Task.Run(() => _guests.DeleteState(key.Application, key.Version), cancellation);

    private static bool IsVersion(Guest guest) =>
        guest.Spec is { Shadow: null, IsOneOff: false } && !PoolerName.IsPooler(guest.Application);

    private Task<Guest> BootAsync(GuestSpec spec, CancellationToken cancellation) =>
        ExplainAsync(() =>
        {
            _settings.RequireIntact();
            _grants?.RequireIntact();
            if (spec.Shadow is null)
                Booting?.Invoke(spec.Manifest);
            return _guests.BootAsync(spec with { Confinement = ConfinementOf(spec.Manifest.Application) }, cancellation);
        });

    private Guest Require(ReleaseKey key) =>
        _guests.Find(key.Application, key.Version)
        ?? throw new RefusalException(
            ProblemCode.GuestFailed,
            $"The guest of {key} is gone.",
            "See the application's log on the node."
        );

    private static async Task<T> ExplainAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception error) when (error is GuestException or ToolMissingException)
        {
            throw RefusalException.Of(error)!;
        }
    }

    private static async Task ExplainAsync(Func<Task> work) =>
        await ExplainAsync(async () =>
        {
            await work();
            return true;
        });
}

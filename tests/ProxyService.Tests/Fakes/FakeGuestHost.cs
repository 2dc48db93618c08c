using System.Collections.Concurrent;
using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Tests.Fakes;

/// <summary>Guests that exist in memory only; a test can make each step fail or wait.</summary>
internal sealed class FakeGuestHost : IGuestHost
{
    private readonly Lock _lock = new();
    private ImmutableList<GuestInfo> _guests = [];
    private int _slot;
    private ImmutableHashSet<int> _oneOffSlots = [];
    private ImmutableHashSet<ReleaseKey> _seen = [];

    public event Action<ReleaseKey, string>? Ended;

    public event Action<ReleaseKey, string>? WorkerCrashed;

    public event Action? Changed;

    public event Action<ReleaseManifest>? Booting;

    /// <summary>Called before each step: throws to make it fail, or waits to hold it.</summary>
    public Func<UpgradeStep, ReleaseKey, CancellationToken, Task> Before { get; set; } = (_, _, _) => Task.CompletedTask;

    /// <summary>The address of the guest in a slot.</summary>
    public Func<int, string> Address { get; set; } = slot => $"100.{64 + slot}.0.1";

    /// <summary>The result of a hook.</summary>
    public Func<ReleaseKey, GuestCommand, CommandResult> Hook { get; set; } = (_, _) => new CommandResult(0, "");

    /// <summary>Carries out a command that streams.</summary>
    public Func<GuestCommand, CancellationToken, Task<CommandResult>> Stream { get; set; } =
        (_, _) => Task.FromResult(new CommandResult(0, ""));

    /// <summary>Whether the application listens on a managed port.</summary>
    public Func<ReleaseKey, ManagedPort, bool> Listens { get; set; } = (_, _) => true;

    /// <summary>Runs during a migration's hook, before it ends with the result of <see cref="Hook"/>; its token is cancelled when
    /// the hook is told to end.</summary>
    public Func<GuestCommand, CancellationToken, Task> During { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>The response to the node's own request.</summary>
    public Func<ReleaseKey, PageRequest, PageResponse> Page { get; set; } = (_, _) => PageResponse.None;

    /// <summary>The files that a guest has in memory.</summary>
    public Func<ReleaseKey, HeldFiles?> Hold { get; set; } = _ => null;

    /// <summary>The folder of the logs.</summary>
    public string Logs { get; set; } = "";

    /// <summary>The number of boots.</summary>
    public bool ListensOnLoopback { get; set; }

    public TimeSpan LastStopGrace { get; private set; }

    public int Boots { get; private set; }

    public List<ReleaseKey> StateRemoved { get; } = [];

    /// <summary>The hooks that outlive their daemon.</summary>
    public FakeNamedCommands Commands { get; private init; } = new();

    /// <summary>Whether the next daemon finds this one's hooks running; otherwise they count as ended with it.</summary>
    public bool CommandsSurvive { get; set; }

    public IReadOnlyList<GuestInfo> All =>
        [.. _guests.Where(guest => !ShadowName.IsShadow(guest.Application) && !_oneOffSlots.Contains(guest.Slot))];

    public IReadOnlyList<GuestInfo> OneOffs => [.. _guests.Where(guest => _oneOffSlots.Contains(guest.Slot))];

    public IReadOnlyList<GuestInfo> Shadows => [.. _guests.Where(guest => ShadowName.IsShadow(guest.Application))];

    /// <summary>The predecessors with which guests were booted.</summary>
    public ImmutableDictionary<ReleaseKey, Version> Predecessors { get; private set; } =
        ImmutableDictionary<ReleaseKey, Version>.Empty;

    public Version? PredecessorOf(ReleaseKey key) => Predecessors.GetValueOrDefault(key);

    public HeldFiles? HoldFiles(ReleaseKey key) => Hold(key);

    public string LogPath(ReleaseKey key) => Path.Combine(Logs, $"{key.Application}-{key.Version}.log");

    public IReadOnlyDictionary<string, string> PredecessorVariables(ReleaseKey key, Version from) =>
        ImmutableDictionary<string, string>.Empty.Add("VM_PREDECESSOR_VERSION", from.ToString());

    /// <summary>The running guests, as the next daemon finds them after a crash of this one.</summary>
    public FakeGuestHost Survivors() =>
        new()
        {
            _guests = _guests,
            _slot = _slot,
            _oneOffSlots = _oneOffSlots,
            Address = Address,
            Predecessors = Predecessors,
            _seen = _seen,
            Commands = CommandsSurvive ? Commands : new FakeNamedCommands(),
        };

    public async Task BootAsync(
        Release release,
        Release? predecessor,
        Isolation isolation,
        bool usesHostListeners,
        CancellationToken cancellation
    )
    {
        await Before(UpgradeStep.Boot, release.Key, cancellation);
        Booting?.Invoke(release.Manifest);
        Boots++;
        _seen = _seen.Add(release.Key);
        if (predecessor is not null)
            Predecessors = Predecessors.SetItem(release.Key, predecessor.Key.Version);
        Change(guests =>
            guests.Add(
                new GuestInfo(
                    release.Key.Application,
                    release.Key.Version,
                    isolation,
                    GuestState.Starting,
                    ++_slot,
                    Address(_slot),
                    Pid ?? 1000 + _slot,
                    DateTimeOffset.UnixEpoch.AddSeconds(_slot),
                    null,
                    null
                )
            )
        );
    }

    public Task BootShadowAsync(Release release, Release? predecessor, ShadowSpec shadow, CancellationToken cancellation) =>
        BootAsync(
            release with
            {
                Manifest = release.Manifest with { Application = ShadowName.Of(release.Manifest.Application) },
            },
            predecessor,
            release.Manifest.Isolation,
            usesHostListeners: false,
            cancellation
        );

    public async Task BootOneOffAsync(Release release, Isolation isolation, CancellationToken cancellation)
    {
        if (Of(release.Key) is { State: not GuestState.Failed })
            throw new RefusalException(ProblemCode.VersionAlreadyRunning, "It has a guest.");
        await StopAsync(release.Key, TimeSpan.Zero, cancellation);
        _oneOffSlots = _oneOffSlots.Add(_slot + 1);
        await BootAsync(release, predecessor: null, isolation, usesHostListeners: false, cancellation);
    }

    public void KillShadow(ReleaseKey key)
    {
        Commands.Die(key);
        Change(guests => Of(key) is { } guest ? guests.Replace(guest, guest with { State = GuestState.Failed }) : guests);
    }

    public Task InstallAsync(ReleaseKey key, CancellationToken cancellation) => Before(UpgradeStep.Install, key, cancellation);

    public async Task StartAsync(ReleaseKey key, CancellationToken cancellation)
    {
        await Before(UpgradeStep.Start, key, cancellation);
        Change(guests => guests.Replace(Of(key)!, Of(key)! with { State = GuestState.Running }));
    }

    public async Task<CommandResult> RunAsync(ReleaseKey key, GuestCommand command, CancellationToken cancellation)
    {
        if (command.Streams)
            return await Stream(command, cancellation);
        if (command.Identity is null)
        {
            await Before(UpgradeStep.Register, key, cancellation);
            return Hook(key, command);
        }
        return await Commands
            .RunAsync(key, command, async ended =>
            {
                await Before(UpgradeStep.Migrate, key, ended);
                await During(command, ended);
                return Hook(key, command);
            })
            .WaitAsync(cancellation);
    }

    public Task<IReadOnlySet<ManagedPort>> ListeningAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        bool onLoopback,
        CancellationToken cancellation
    ) =>
        Task.FromResult<IReadOnlySet<ManagedPort>>(
            ports.Where(port => onLoopback ? ListensOnLoopback : Listens(key, port)).ToHashSet()
        );

    public Task<PageResponse> GetPageAsync(ReleaseKey key, PageRequest request, TimeSpan timeout) =>
        Task.FromResult(Page(key, request));

    public Task EndCommandAsync(ReleaseKey key, string name, TimeSpan grace, CancellationToken cancellation) =>
        Commands.EndAsync(key, name);

    public ConcurrentDictionary<ReleaseKey, int> Weights { get; } = [];

    public void SetWeight(ReleaseKey key, int percent) => Weights[key] = percent;

    public IReadOnlyList<AcceptingGuest> Accepting { get; set; } = [];

    /// <summary>The process whose network new guests seem to have.</summary>
    public int? Pid { get; set; }

    /// <summary>What other programs removed of the guests' links; each is put back once.</summary>
    public Queue<string> RemovedLinks { get; } = [];

    public Task<IReadOnlyList<string>> RepairLinksAsync(CancellationToken cancellation)
    {
        string[] restored = [.. RemovedLinks];
        RemovedLinks.Clear();
        return Task.FromResult<IReadOnlyList<string>>(restored);
    }

    public bool HasState(ReleaseKey key) => _seen.Contains(key) && !StateRemoved.Contains(key);

    public Task StopAsync(ReleaseKey key, TimeSpan grace, CancellationToken cancellation)
    {
        LastStopGrace = grace;
        Change(guests => guests.RemoveAll(guest => guest.Application == key.Application && guest.Version == key.Version));
        return Task.CompletedTask;
    }

    public Task RemoveStateAsync(ReleaseKey key, CancellationToken cancellation)
    {
        StateRemoved.Add(key);
        return Task.CompletedTask;
    }

    /// <summary>Ends a guest without a request.</summary>
    public void End(ReleaseKey key, string reason)
    {
        Lose(key, reason);
        Ended?.Invoke(key, reason);
    }

    public void CrashWorker(ReleaseKey key) => WorkerCrashed?.Invoke(key, "The worker exited with status 1.");

    /// <summary>Ends a guest without an event.</summary>
    public void Lose(ReleaseKey key, string reason)
    {
        Commands.Die(key);
        Change(guests => guests.Replace(Of(key)!, Of(key)! with { State = GuestState.Failed, Reason = reason }));
    }

    public GuestInfo? Of(ReleaseKey key) =>
        _guests.FirstOrDefault(guest => guest.Application == key.Application && guest.Version == key.Version);

    private void Change(Func<ImmutableList<GuestInfo>, ImmutableList<GuestInfo>> change)
    {
        lock (_lock)
            _guests = change(_guests);
        Changed?.Invoke();
    }
}

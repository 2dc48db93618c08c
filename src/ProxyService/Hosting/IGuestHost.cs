using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Hosting;

/// <summary>What upgrades, stops and migrations need of guests.</summary>
internal interface IGuestHost
{
    /// <summary>An application or its isolation ended by itself; the text says how.</summary>
    event Action<ReleaseKey, string>? Ended;

    /// <summary>A release's worker crashed, and its guest keeps running; the text says how.</summary>
    event Action<ReleaseKey, string>? WorkerCrashed;

    /// <summary>A guest of a release, other than a shadow, is about to boot. An exception prevents that.</summary>
    event Action<ReleaseManifest>? Booting;

    /// <summary>A guest came, went, or changed its state.</summary>
    event Action? Changed;

    /// <summary>Every guest at this moment, except shadows, poolers and one-off guests.</summary>
    IReadOnlyList<GuestInfo> All { get; }

    /// <summary>The guests of shadows. Their keys, also in the other methods, have the
    /// <see cref="Contracts.Shadows.ShadowName"/>. They do not raise <see cref="Ended"/>.</summary>
    IReadOnlyList<GuestInfo> Shadows { get; }

    /// <summary>The guests of poolers. Their keys have the <see cref="PoolerName"/>. They do not raise
    /// <see cref="Ended"/>.</summary>
    IReadOnlyList<GuestInfo> Poolers => [];

    /// <summary>The guests that only run commands. They have their version's key, and do not raise
    /// <see cref="Ended"/>.</summary>
    IReadOnlyList<GuestInfo> OneOffs { get; }

    /// <summary>The guests that get their clients from the host's listeners, except failed ones.</summary>
    IReadOnlyList<AcceptingGuest> Accepting => [];

    /// <summary>The guest paths of the shared folders that a version's guest gets only at its next start.</summary>
    IReadOnlyList<string> PendingFoldersOf(ReleaseKey key) => [];

    /// <summary>Deletes the files of a pooler that has no guest.</summary>
    void ForgetPooler(string name) { }

    /// <summary>The version that a guest was booted to migrate from; null where there was none, or there is no guest.</summary>
    Version? PredecessorOf(ReleaseKey key);

    /// <summary>The file of what a version's application writes to standard output and error; it outlasts the guest.</summary>
    string LogPath(ReleaseKey key);

    /// <summary>The variables that say where a guest finds the older version <paramref name="from"/>: its state and its
    /// address.</summary>
    /// <exception cref="RefusalException">There is no guest.</exception>
    IReadOnlyDictionary<string, string> PredecessorVariables(ReleaseKey key, Version from);

    /// <summary>Makes a guest for the release and boots it (step 3).</summary>
    /// <param name="release">What it runs.</param>
    /// <param name="predecessor">The release whose state the guest may read, for its migrate hook; null where there is
    /// none.</param>
    /// <param name="isolation">What isolates it.</param>
    /// <param name="usesHostListeners">Whether the host accepts its clients.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    Task BootAsync(
        Release release,
        Release? predecessor,
        Isolation isolation,
        bool usesHostListeners,
        CancellationToken cancellation
    );

    /// <summary>Boots a shadow of the release, with the limits of its manifest.</summary>
    Task BootShadowAsync(Release release, Release? predecessor, ShadowSpec shadow, CancellationToken cancellation);

    /// <summary>Boots a one-off guest of the release.</summary>
    /// <exception cref="RefusalException">The version has a guest, or a process of the host uses its state.</exception>
    Task BootOneOffAsync(Release release, Isolation isolation, CancellationToken cancellation);

    /// <summary>Kills every process of a shadow's guest, without waiting. Does nothing if there is none.</summary>
    void KillShadow(ReleaseKey key);

    /// <summary>Mounts the release's tree into it (step 4).</summary>
    Task InstallAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>Starts its application, and sees that it stays for a moment (step 5).</summary>
    Task StartAsync(ReleaseKey key, CancellationToken cancellation);

    /// <summary>Runs a command line of the release in the guest (<see cref="GuestCommand.Run"/>).</summary>
    /// <returns>How the command line ended, well or not.</returns>
    /// <exception cref="RefusalException">There is no guest, it ended meanwhile, or the command line could not be
    /// started.</exception>
    Task<CommandResult> RunAsync(ReleaseKey key, GuestCommand command, CancellationToken cancellation);

    /// <summary>Those of the ports on which the guest listens, either on a loopback address or on any other. With
    /// <c>loopbackClients</c>, 127.0.0.1 is the only loopback address that counts.</summary>
    /// <exception cref="RefusalException">There is no guest, or it ended meanwhile.</exception>
    Task<IReadOnlySet<ManagedPort>> ListeningAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        bool onLoopback,
        CancellationToken cancellation
    );

    /// <summary>Sends a GET request to the guest's private address. No failure throws.</summary>
    Task<PageResponse> GetPageAsync(ReleaseKey key, PageRequest request, TimeSpan timeout) => Task.FromResult(PageResponse.None);

    /// <summary>Ends a named command in the guest, and returns when none of its processes is left. Does nothing where no command
    /// of that name runs, or there is no guest.</summary>
    /// <exception cref="RefusalException">The guest does not answer.</exception>
    Task EndCommandAsync(ReleaseKey key, string name, TimeSpan grace, CancellationToken cancellation);

    /// <summary>Sets a guest's CPU and I/O weights, in percent of the default. Does nothing without a guest.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    void SetWeight(ReleaseKey key, int percent);

    /// <summary>Says which files a guest does not keep or see, although it seems to need them; nulls for none.</summary>
    /// <param name="key">The version.</param>
    /// <param name="since">Files that were written before this do not count.</param>
    (string? Warning, IReadOnlyList<string>? UnsavedFolders) InspectStorage(ReleaseKey key, DateTimeOffset since) => default;

    /// <summary>Keeps the files that the guest has in memory readable after it has stopped; null if it does not run.</summary>
    HeldFiles? HoldFiles(ReleaseKey key);

    /// <summary>Whether the version has state folders on this node, running or not.</summary>
    bool HasState(ReleaseKey key);

    /// <summary>Stops the guest and removes what it had on the node, except its state. Does nothing where there is
    /// none.</summary>
    Task StopAsync(ReleaseKey key, TimeSpan grace, CancellationToken cancellation);

    /// <summary>Reads back what the node holds for guests' links, and puts back what another program removed or
    /// changed.</summary>
    /// <returns>What was put back, each as operators know it.</returns>
    Task<IReadOnlyList<string>> RepairLinksAsync(CancellationToken cancellation);

    /// <summary>Deletes the state folders of a version that has no guest.</summary>
    Task RemoveStateAsync(ReleaseKey key, CancellationToken cancellation);
}

using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Signing;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Versions;

/// <summary>
/// The states of versions, and which of them run now. States and defaults are durable. Whether a version runs is not: it depends
/// on the guest, and is determined again when the daemon starts.
/// </summary>
internal sealed class VersionTable : IReleaseVerdicts
{
    /// <summary>The most marks that an application has with one of a version that is not here. The rest is kept free: marks of
    /// versions that nobody has must not keep out one that matters.</summary>
    public const int MaximalHeard = MarkMessage.MaximalCount - 64;

    private readonly VersionsFile _file;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();
    private readonly ChangeFeed<VersionView> _feed;

    /// <summary>The table in <paramref name="folder"/>.</summary>
    public VersionTable(DataFolder folder, TimeProvider clock)
    {
        _clock = clock;
        _file = new VersionsFile(folder, clock);
        _feed = new ChangeFeed<VersionView>(_file.Load(), clock);
    }

    /// <summary>Whether the saved states were damaged, so that the table began empty.</summary>
    public bool IsLost => _file.IsLost;

    /// <summary>Called after each change, with no lock held.</summary>
    public event Action? Changed;

    /// <summary>A snapshot of the table.</summary>
    public VersionView View => _feed.Value;

    /// <summary>Replaces an earlier release's file, as soon as the disk accepts it.</summary>
    public void SaveIfOutdated()
    {
        lock (_lock)
        {
            if (_file.IsOutdated)
                _file.SaveSoon(View);
        }
    }

    /// <summary>Waits until the table satisfies a condition.</summary>
    public Task<VersionView> WaitAsync(Func<VersionView, bool> condition, CancellationToken cancellation) =>
        _feed.WaitAsync(condition, cancellation);

    /// <inheritdoc/>
    public string? ObsoleteReason(ReleaseKey key) =>
        View.StateOf(key) is { IsMarked: true } state ? state.Reason ?? "it was stopped permanently." : null;

    /// <summary>Whether a version was rolled back, and not for good: publishing it again brings it back.</summary>
    public bool IsWithdrawn(ReleaseKey key) => View.StateOf(key).Mark == MarkKind.Withdrawn;

    /// <inheritdoc/>
    public bool IsHiddenFrom(ReleaseKey key, IPAddress peer) =>
        View is var view && view.IsConfined(key) && !view.HoldOf(key)!.Members.Contains(peer.ToString());

    /// <summary>Applies an event or request to a version's state: see <see cref="VersionEvent.IsFact"/>.</summary>
    /// <returns>The state that the version was in before.</returns>
    /// <exception cref="IOException">The request cannot be made durable: the disk is full or failed.</exception>
    public VersionState Apply(ReleaseKey key, VersionEvent happened)
    {
        VersionState before = VersionState.Unknown;
        Update(
            view =>
            {
                before = view.StateOf(key);
                if (happened is VersionEvent.EndAsked or VersionEvent.StopAsked { IsForced: false })
                    RequireNoCanary(view, key);
                if (happened is VersionEvent.StopAsked stop)
                    RequireStoppable(view, key, stop);
                VersionView roomy = happened is VersionEvent.StopAsked { Mark: not null }
                    ? view.WithRoomFor(key, MarkMessage.MaximalCount) ?? view
                    : view;
                return roomy.After(key, happened);
            },
            happened.IsFact
        );
        return before;
    }

    /// <summary>Records that the version listens on its ports: its peers reach it while it becomes healthy.</summary>
    /// <param name="key">The version.</param>
    /// <param name="clustered">Whether it needs peers for that, so that other nodes are told of it already.</param>
    public void SetJoining(ReleaseKey key, bool clustered) =>
        Update(
            view =>
                view with
                {
                    Joining = view.Joining.Add(key),
                    Clustering = clustered ? view.Clustering.Add(key) : view.Clustering,
                },
            isFact: true
        );

    /// <summary>Records that the version is not joining its peers any more.</summary>
    public void SetNotJoining(ReleaseKey key) =>
        Update(view => view with { Joining = view.Joining.Remove(key), Clustering = view.Clustering.Remove(key) }, isFact: true);

    /// <summary>Records that the version runs: its guest is healthy and its ports are registered.</summary>
    /// <returns>False where the version must not run: it is being stopped, or was marked during the upgrade.</returns>
    public bool TrySetRunning(ReleaseKey key, ReleaseManifest? manifest = null) =>
        Apply(
            key,
            new VersionEvent.Started(
                _clock.GetUtcNow(),
                manifest?.Strategy == ReleaseStrategy.Cutover,
                manifest?.Clustered == true,
                manifest?.Strategy == ReleaseStrategy.Single
            )
        )
            is VersionState.Idle
                or { ShallRun: true };

    /// <summary>Records that the guest is gone, or must no longer be used. The desired state stays, and the default falls back to
    /// a running version.</summary>
    public void SetNotRunning(ReleaseKey key, string? reason) => Apply(key, new VersionEvent.Failed(reason, _clock.GetUtcNow()));

    /// <summary>Records that the version is stopped.</summary>
    public void SetStopped(ReleaseKey key) => Apply(key, new VersionEvent.Stopped(_clock.GetUtcNow()));

    /// <summary>Records that an operator publishes the version, which lifts a withdrawal here and on other nodes.</summary>
    public void SetPublished(ReleaseKey key, TombstoneSignature? signature = null) =>
        Apply(key, new VersionEvent.Published(_clock.GetUtcNow(), signature));

    /// <summary>Applies an event to an application's traffic record, and returns the new record.</summary>
    /// <exception cref="IOException">The event <see cref="TrafficEvent.MustBeSaved"/>, and the disk is full or
    /// failed.</exception>
    public TrafficRecord Apply(string application, TrafficEvent happened) =>
        Update(view => view.After(application, happened), isFact: !happened.MustBeSaved).TrafficOf(application);

    /// <summary>Reports that a version lacks no writes. The traffic rules decide whether it is promoted.</summary>
    /// <returns>False if the version does not serve, so that the report was ignored.</returns>
    public bool ReportCaughtUp(ReleaseKey key) =>
        Update(view => view.After(key.Application, new TrafficEvent.CaughtUp(key.Version)), isFact: true).Serves(key);

    /// <summary>Records that an operator took the node out of the application: it no longer waits for another version.</summary>
    public void SetLeft(string application) => Update(view => view.WithSucceeded(application), isFact: false);

    /// <summary>Merges another node's marks, all in one write, so that a crash loses all or none.</summary>
    /// <param name="application">The marks' application.</param>
    /// <param name="marks">The marks.</param>
    /// <param name="isHere">Whether the node has something of a version, which then must be stopped.</param>
    /// <param name="drainUntil">Until when such a version may drain.</param>
    public LearnedMarks Learn(
        string application,
        IEnumerable<VersionMark> marks,
        Func<ReleaseKey, bool> isHere,
        DateTimeOffset drainUntil
    )
    {
        List<ReleaseKey> marked = [],
            lifted = [],
            toStop = [];
        bool isFull = false;
        Update(
            view =>
            {
                foreach (VersionMark mark in marks)
                {
                    var key = new ReleaseKey(application, VersionCode.Decode(mark.Version)!);
                    VersionState before = view.StateOf(key);
                    if (SignatureRules.Improves(mark.Signature, before))
                        view = view.After(key, new VersionEvent.Countersigned(mark.Signature!));
                    if (!VersionLife.IsNews(before, mark) || MustWait(view, key, mark))
                        continue;
                    if (view.WithRoomFor(key, isHere(key) ? MarkMessage.MaximalCount : MaximalHeard) is not { } roomy)
                    {
                        // Without its mark, a lower version than one that runs here does no harm.
                        isFull |= !(key.Version < view.Wanted(application));
                        continue;
                    }
                    DateTimeOffset? drain = view.Running.Contains(key) ? drainUntil : null;
                    view = roomy.After(key, new VersionEvent.MarkHeard(mark, isHere(key), drain, _clock.GetUtcNow()));
                    VersionState after = view.StateOf(key);
                    (after.IsMarked ? marked : lifted).Add(key);
                    if (after is VersionState.Stopping { IsMarked: true })
                        toStop.Add(key);
                }
                return view;
            },
            isFact: false
        );
        return new LearnedMarks(marked, lifted, toStop, isFull);
    }

    private VersionView Update(Func<VersionView, VersionView> change, bool isFact)
    {
        VersionView next;
        lock (_lock)
        {
            next = change(View);
            if (next == View)
                return next;
            bool isSaved =
                next.States == View.States
                && next.Traffic.All(record => record.Value.Durable() == View.TrafficOf(record.Key).Durable());
            // Saved before it is published: unless the disk fails, nobody sees a state that a power failure would undo.
            if (!isSaved && isFact)
                _file.SaveSoon(next);
            else if (!isSaved)
                _file.Save(next);
            _feed.Publish(next);
        }
        Changed?.Invoke();
        return next;
    }

    private static void RequireNoCanary(VersionView view, ReleaseKey key)
    {
        if (
            view.IsDefault(key)
            && view.TrafficOf(key.Application).Rollout is { } hold
            && hold.Version > key.Version
            && !hold.Allows(MemberStage.Promoted)
        )
            throw new RefusalException(
                ProblemCode.RolloutInProgress,
                $"{key} has this node's clients, because the rollout has not promoted {hold.Version} here.",
                "Finish the rollout with Invoke-AppUpgrade, or roll it back with Stop-AppRollout."
            );
    }

    private static void RequireStoppable(VersionView view, ReleaseKey key, VersionEvent.StopAsked stop)
    {
        TrafficRecord traffic = view.TrafficOf(key.Application);
        if (!traffic.Protects(key.Version))
            return;
        if (traffic.Pending is not null)
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"{key} is part of a running cutover.",
                "Wait for it, or cancel it with Stop-AppUpgrade."
            );
        bool keepsData = stop is { IsForced: true, Mark: null, RemoveState: false };
        if (!keepsData && view.FactsOf(key.Application).Wanted.Any(version => version != key.Version))
            throw new RefusalException(
                ProblemCode.CutoverRequired,
                $"{key} is active, and no other version has its latest writes.",
                "Move its clients with Switch-AppVersion or Undo-AppUpgrade. "
                    + "To remove the application, stop its other versions first."
            );
    }

    // The peer's copy of the version is stale, but this node's may not be. Peers repeat the tombstone until it is accepted.
    private static bool MustWait(VersionView view, ReleaseKey key, VersionMark mark) =>
        mark is { Kind: not MarkKind.Published, EndsApplication: false }
        && view.TrafficOf(key.Application) is var traffic
        && (traffic.Protects(key.Version) || traffic.NeedsOperator);
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Waits until a started application listens on its managed ports: clients that came before would be refused.</summary>
internal sealed class ListenWait(
    IGuestHost guests,
    ReleaseStore store,
    VersionTable versions,
    UpgradeOptions options,
    TimeProvider clock
)
{
    /// <summary>Waits for the ports at which the default version listens as long as it takes, and for others a while: an
    /// application may open some of its ports never, or much later. Where a health hook follows, all but one of the default
    /// version's ports are waited for a while only: a cluster's leader alone may open them.</summary>
    /// <param name="key">The version.</param>
    /// <param name="ports">Its managed ports.</param>
    /// <param name="hasHealthHook">Whether a health hook decides, after the wait, when clients may come.</param>
    /// <param name="timeout">The release's startup timeout. With one, at least one port must open.</param>
    /// <param name="reachable">Called once, when the application listens at some of the ports and not yet at every one.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>The ports at which nothing listens yet.</returns>
    /// <exception cref="RefusalException">Clients of the default version would be refused, or the guest has ended.</exception>
    public async Task<IReadOnlyCollection<ManagedPort>> WaitAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        bool hasHealthHook,
        TimeSpan? timeout,
        Action reachable,
        CancellationToken cancellation
    )
    {
        if (ports.Count == 0)
            return [];
        long began = clock.GetTimestamp();
        long? first = null;
        // Until then, the default version's ports decide nothing, and listing them is expensive.
        TimeSpan firstLimit = new[] { timeout ?? options.ListenDeadline, options.PortTimeout, options.LostPortTimeout }.Min();
        while (true)
        {
            IReadOnlySet<ManagedPort> listening = await ListeningAsync(key, ports, cancellation);
            ManagedPort[] silent = [.. ports.Where(port => !listening.Contains(port))];
            if (silent.Length == 0)
                return silent;
            if (first is null && listening.Count > 0)
            {
                first = clock.GetTimestamp();
                reachable();
            }
            if (clock.GetElapsedTime(began) < firstLimit)
            {
                await PauseAsync(began, cancellation);
                continue;
            }
            // The default version may have started a moment ago, and still open its ports.
            IReadOnlySet<ManagedPort> served = await ServedAsync(key, ports, cancellation);
            ManagedPort[] lost = [.. silent.Where(served.Contains)];
            bool mayLose = hasHealthHook && listening.Overlaps(served);
            if (lost.Length > 0 && !mayLose && clock.GetElapsedTime(began) >= (timeout ?? options.ListenDeadline))
            {
                await RejectLoopbackAsync(key, lost, cancellation);
                throw new RefusalException(
                    ProblemCode.GuestFailed,
                    $"{key} does not listen at {string.Join(", ", lost)}, where the default version does: its clients would be refused.",
                    "See the application's log. It must listen on every address, or on the host's. "
                        + "If it opens some ports only at times, as a cluster's leader does, give the release a health hook."
                );
            }
            TimeSpan portTimeout = lost.Length == 0 ? options.PortTimeout : options.LostPortTimeout;
            if (first is null && clock.GetElapsedTime(began) >= timeout)
            {
                await RejectLoopbackAsync(key, silent, cancellation);
                throw NotListening(key, silent, timeout.Value);
            }
            bool mustOpenOne = first is null && timeout is not null;
            if (!mustOpenOne && (lost.Length == 0 || mayLose) && clock.GetElapsedTime(first ?? began) >= portTimeout)
                return silent;
            await PauseAsync(began, cancellation);
        }
    }

    /// <summary>Waits until the application listens on the ports that the HTTP gateway connects to.</summary>
    /// <param name="release">The release.</param>
    /// <param name="began">The timestamp of the application's start.</param>
    /// <param name="timeout">The release's startup timeout.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="RefusalException">It does not listen in time, or only on loopback.</exception>
    public async Task WaitForUpstreamAsync(Release release, long began, TimeSpan? timeout, CancellationToken cancellation)
    {
        if (release.Manifest.Gateway is not { Program: null } gateway)
            return;
        HashSet<ManagedPort> closed = [new(TransportProtocol.Tcp, gateway.Upstream)];
        if (gateway.Translator is { } translator)
            closed.Add(new ManagedPort(TransportProtocol.Tcp, translator.Upstream));
        TimeSpan limit = timeout ?? options.ListenDeadline;
        while (true)
        {
            closed.ExceptWith(await guests.ListeningAsync(release.Key, closed, onLoopback: false, cancellation));
            if (closed.Count == 0)
                return;
            TimeSpan elapsed = clock.GetElapsedTime(began);
            // Some start scripts first run a temporary server on loopback.
            if (elapsed >= (timeout ?? options.PortTimeout))
                await RejectLoopbackAsync(release.Key, closed, cancellation);
            if (elapsed >= limit)
                throw NotListening(release.Key, closed, limit);
            await PauseAsync(began, cancellation);
        }
    }

    /// <summary>Those of the managed ports at which a version accepts clients, if only local ones.</summary>
    /// <exception cref="RefusalException">There is no guest, or it ended meanwhile.</exception>
    public async Task<IReadOnlySet<ManagedPort>> ListeningAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        CancellationToken cancellation
    )
    {
        HashSet<ManagedPort> listening = [.. await guests.ListeningAsync(key, ports, onLoopback: false, cancellation)];
        if (
            !listening.IsSupersetOf(ports)
            && store.Find(key with { Application = ShadowName.ApplicationOf(key.Application) })
                is { Manifest.LoopbackClients: true }
        )
            listening.UnionWith(await guests.ListeningAsync(key, ports, onLoopback: true, cancellation));
        return listening;
    }

    private Task PauseAsync(long began, CancellationToken cancellation) =>
        Task.Delay(UpgradeOptions.PollAfter(clock.GetElapsedTime(began), options.HealthInterval), clock, cancellation);

    private async Task RejectLoopbackAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> closed,
        CancellationToken cancellation
    )
    {
        if (await guests.ListeningAsync(key, closed, onLoopback: true, cancellation) is { Count: > 0 } local)
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"{key} listens on {string.Join(", ", local)} only at a loopback address (127.0.0.1 or ::1).",
                "Clients and the gateway connect from outside the guest. Make the application listen on 0.0.0.0. "
                    + "A managed port that is only for programs on the node needs New-AppRelease -LoopbackClients."
            )
            {
                IsPermanent = true,
            };
    }

    private static RefusalException NotListening(ReleaseKey key, IEnumerable<ManagedPort> ports, TimeSpan timeout) =>
        new(
            ProblemCode.GuestFailed,
            $"{key} does not listen on {string.Join(", ", ports)} after {timeout.TotalSeconds:0} s.",
            "Check the port and Get-VmLog. If the application starts slowly, use New-AppRelease -StartupTimeoutSec."
        );

    /// <summary>The ports at which clients are answered now, by the default version.</summary>
    private async Task<IReadOnlySet<ManagedPort>> ServedAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        CancellationToken cancellation
    )
    {
        VersionView view = versions.View;
        if (view.TrafficOf(key.Application).Active is not { } version || version == key.Version)
            return new HashSet<ManagedPort>();
        ReleaseKey current = key with { Version = version };
        try
        {
            return view.Running.Contains(current)
                ? await ListeningAsync(current, ports, cancellation)
                : new HashSet<ManagedPort>();
        }
        catch (RefusalException)
        {
            // Its guest ends just now, and answers nobody.
            return new HashSet<ManagedPort>();
        }
    }
}

using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Waits until a started application listens on its managed ports: clients that came before would be refused.</summary>
internal sealed class ListenWait(IGuestHost guests, VersionTable versions, UpgradeOptions options, TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Waits for the ports at which the default version listens as long as it takes, and for others a while: an
    /// application may open some of its ports never, or much later. Where a health hook follows, all but one of the default
    /// version's ports are waited for a while only: a cluster's leader alone may open them.</summary>
    /// <param name="key">The version.</param>
    /// <param name="ports">Its managed ports.</param>
    /// <param name="hasHealthHook">Whether a health hook decides, after the wait, when clients may come.</param>
    /// <param name="reachable">Called once, when the application listens at some of the ports and not yet at every one.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The ports at which nothing listens yet.</returns>
    /// <exception cref="RefusalException">Clients of the default version would be refused, or the guest has ended.</exception>
    public async Task<IReadOnlyCollection<ManagedPort>> WaitAsync(
        ReleaseKey key,
        IReadOnlyCollection<ManagedPort> ports,
        bool hasHealthHook,
        Action reachable,
        CancellationToken cancellation
    )
    {
        if (ports.Count == 0)
            return [];
        long began = clock.GetTimestamp();
        long? first = null;
        for (TimeSpan pause = FirstPause; ; pause = Longer(pause))
        {
            IReadOnlySet<ManagedPort> listening = await guests.ListeningAsync(key, ports, cancellation);
            ManagedPort[] silent = [.. ports.Where(port => !listening.Contains(port))];
            if (silent.Length == 0)
                return silent;
            if (first is null && listening.Count > 0)
            {
                first = clock.GetTimestamp();
                reachable();
            }
            // The default version may have started a moment ago, and still open its ports.
            IReadOnlySet<ManagedPort> served = await ServedAsync(key, ports, cancellation);
            ManagedPort[] lost = [.. silent.Where(served.Contains)];
            bool mayLose = hasHealthHook && listening.Overlaps(served);
            if (lost.Length > 0 && !mayLose && clock.GetElapsedTime(began) >= options.ListenDeadline)
            {
                throw new RefusalException(
                    ProblemCode.GuestFailed,
                    $"{key} does not listen at {string.Join(", ", lost)}, where the default version does: its clients would be refused.",
                    "See the application's log. It must listen on every address, or on the host's. "
                        + "If it opens some ports only at times, as a cluster's leader does, give the release a health hook."
                );
            }
            TimeSpan patience = lost.Length == 0 ? options.PortPatience : options.LostPortPatience;
            if ((lost.Length == 0 || mayLose) && clock.GetElapsedTime(first ?? began) >= patience)
                return silent;
            await Task.Delay(pause, clock, cancellation);
        }
    }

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
                ? await guests.ListeningAsync(current, ports, cancellation)
                : new HashSet<ManagedPort>();
        }
        catch (RefusalException)
        {
            // Its guest ends just now, and answers nobody.
            return new HashSet<ManagedPort>();
        }
    }

    private TimeSpan Longer(TimeSpan pause) => pause * 2 < options.HealthInterval ? pause * 2 : options.HealthInterval;
}

using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Step 6: the application listens on its ports and is healthy, and the node announces the version.</summary>
internal sealed class RegisterStep(
    ReleaseStore store,
    IGuestHost guests,
    PortRegistry ports,
    VersionTable versions,
    IRoutePublisher routes,
    ListenWait listening,
    HealthWait healthy,
    UpgradeOptions options,
    TimeProvider clock
)
{
    public async Task<string?> RunAsync(UpgradeContext context, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        TimeSpan? timeout = context.StartupTimeout ?? options.StartupTimeout(context.Release!, context.Attempt);
        IReadOnlyCollection<ManagedPort> silent = await listening.WaitAsync(
            context.Key,
            [.. context.Release!.Manifest.Ports.Select(ManagedPort.Parse)],
            context.Release.Manifest.Hooks.Health is not null,
            timeout,
            () => versions.SetJoining(context.Key, context.Release!.Manifest.Clustered),
            cancellation
        );
        if (context.Release.Manifest is { Hooks.Health: not null } or { Gateway: not null })
            versions.SetJoining(context.Key, context.Release.Manifest.Clustered);
        await listening.WaitForUpstreamAsync(context.Release, began, timeout, cancellation);
        if (context.Release.Manifest.Hooks.Health is { } health)
        {
            TimeSpan? left = timeout - clock.GetElapsedTime(began);
            await healthy.WaitAsync(
                context.Key,
                health,
                left ?? options.ReadinessTimeout(context.Attempt, context.Release.HasServed),
                cancellation
            );
        }
        if (guests.All.Of(context.Key) is not { State: GuestState.Running })
        {
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"The guest of {context.Key} exited before it had registered.",
                "Look at the application's log on the node."
            );
        }
        bool known = versions.View.StateOf(context.Key).ShallRun;
        if (!versions.TrySetRunning(context.Key, context.Release.Manifest))
        {
            throw new RefusalException(
                ProblemCode.VersionObsolete,
                $"{context.Key} was stopped while it was upgrading: {versions.ObsoleteReason(context.Key) ?? "it is being stopped."}",
                "Nothing is to be done."
            );
        }
        try
        {
            await routes.FlushAsync(cancellation);
        }
        catch when (!known)
        {
            // The version has not served a message yet: the node does not remember that it ran.
            versions.SetStopped(context.Key);
            throw;
        }
        store.SetServed(context.Key);
        int count = ports.All.Count(entry => entry.Application == context.Key.Application);
        string registered = string.Create(CultureInfo.InvariantCulture, $"{count} ports registered");
        return silent.Count == 0 ? registered : $"{registered}; nothing listens at {string.Join(", ", silent)} yet";
    }
}

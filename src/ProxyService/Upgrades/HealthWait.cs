using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Runs the health hook of a started application until it succeeds.</summary>
internal sealed class HealthWait(IGuestHost guests, UpgradeOptions options, TimeProvider clock)
{
    /// <exception cref="RefusalException">The hook still fails after the timeout, or the guest has ended.</exception>
    public async Task WaitAsync(ReleaseKey key, IReadOnlyList<string> hook, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        var command = GuestCommand.Run(hook, options.HealthTimeout);
        while (true)
        {
            CommandResult result = await guests.RunAsync(key, command, cancellation);
            if (result.Succeeded)
                return;
            if (clock.GetElapsedTime(began) >= timeout)
            {
                throw new RefusalException(
                    ProblemCode.HookFailed,
                    $"The health hook of {key} still fails, with exit status {result.ExitCode}: {HookOutput.LastLine(result)}",
                    "See Get-VmLog. If the application starts slowly, use New-AppRelease -StartupTimeoutSec."
                );
            }
            await Task.Delay(options.HealthInterval, clock, cancellation);
        }
    }
}

using System.Globalization;
using VersionManager.Contracts;
using VersionManager.DataPath;
using VersionManager.DataPath.Fencing;

namespace VersionManager.RouterHost;

/// <summary>The steps of one drain, as separate commands.</summary>
internal sealed class DrainCommands(Router router, Version version) : IDisposable
{
    private readonly IClientDrain _drain = router.BeginDrain(new ReleaseKey("App", version));
    private readonly CancellationTokenSource _cancellation = new();
    private Task _closing = Task.CompletedTask;

    /// <summary>Runs "ready", "start GRACE_MS", "cancel" or "wait".</summary>
    public Task RunAsync(string command) =>
        command.Split(' ') switch
        {
            ["ready"] => _drain.WaitUntilReadyAsync(_cancellation.Token),
            ["start", var grace] => StartAsync(TimeSpan.FromMilliseconds(int.Parse(grace, CultureInfo.InvariantCulture))),
            ["cancel"] => _cancellation.CancelAsync(),
            ["wait"] => _closing,
            _ => throw new ArgumentException($"'{command}' is not a step of a drain."),
        };

    public void Dispose()
    {
        _drain.Dispose();
        _cancellation.Dispose();
    }

    private Task StartAsync(TimeSpan grace)
    {
        _closing = _drain.CloseAsync(grace, _cancellation.Token);
        return Task.CompletedTask;
    }
}

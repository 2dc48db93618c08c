using VersionManager.Guests.Drivers.Namespace;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Operations;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Ends a gateway's process, and what the process has left behind. The process may finish its requests first.</summary>
internal sealed class GatewayEnd(GatewayRecord record, TimeSpan timeout, GatewayStore store, TimeProvider clock, ILogger log)
    : UnsavedOperation
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly NodeProcess _process = record.Process;
    private readonly string _application = record.Spec.Application;

    /// <inheritdoc/>
    public override string ToString() => $"The end of process {_process.Id}, a gateway of {_application}";

    /// <inheritdoc/>
    public override Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<OperationStep>>(
            store.Find(_process) is null ? [] : [Step("Ask", AskAsync), Step("Wait", WaitAsync), Step("Clear", ClearAsync)]
        );

    /// <inheritdoc/>
    public override Retry? Next(RefusalException? failure)
    {
        if (failure is null)
            return null;
        GatewayLog.NotEnded(log, _application, _process.Id, failure);
        return new Retry(RetryAfter);
    }

    /// <summary>Asks first and saves that afterwards: a daemon that ends in between asks again. In the other order nobody would
    /// ask.</summary>
    private Task AskAsync(CancellationToken cancellation)
    {
        if (store.Find(_process) is { Retiring: null } asked && _process.IsAlive())
        {
            _process.Terminate();
            store.Put(asked with { Retiring = clock.GetUtcNow() });
        }
        return Task.CompletedTask;
    }

    private async Task WaitAsync(CancellationToken cancellation)
    {
        Task ended = store.EndOf(_process);
        TimeSpan left = clock.Left(store.Find(_process)?.Retiring, timeout);
        try
        {
            await ended.WaitAsync(left, clock, cancellation);
        }
        catch (TimeoutException)
        {
            GatewayLog.Killed(log, _application, _process.Id);
            if (_process.IsAlive())
                ProcessCalls.Kill(_process.Id, SIGKILL);
            await ended.WaitAsync(cancellation);
        }
    }

    /// <summary>Ends what the process has started, which may go on without it.</summary>
    private async Task ClearAsync(CancellationToken cancellation)
    {
        await ControlGroup.RemoveAsync(record.ControlGroup, clock, cancellation);
        store.Remove(_process);
    }
}

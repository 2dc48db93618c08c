namespace VersionManager.ProxyService.Handovers;

/// <summary>The steps of one kind of handover. A step that fails throws <see cref="RefusalException"/>.</summary>
internal interface IHandoverSteps
{
    /// <summary>Does what needs no pause.</summary>
    Task PrepareAsync(HandoverRecord record, CancellationToken cancellation);

    /// <summary>Holds the clients, stops the current process, and starts the next one until it is ready for them.</summary>
    Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation);

    /// <summary>Lets the clients reach the next process. It can be repeated.</summary>
    Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation);

    /// <summary>Does what can wait until the clients are served. It can be repeated.</summary>
    Task FinishAsync(HandoverRecord record, CancellationToken cancellation);

    /// <summary>Gives data and clients back to the previous process, after a failure at any point. It can be repeated.</summary>
    Task RevertAsync(HandoverRecord record, CancellationToken cancellation);
}

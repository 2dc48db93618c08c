using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;

namespace VersionManager.Fleet.Shadows;

/// <summary>One node of a <see cref="ShadowGroup"/>.</summary>
/// <param name="name">The node's name.</param>
/// <param name="connect">Returns the node, and connects again if the connection was lost.</param>
internal sealed class ShadowMember(string name, Func<CancellationToken, Task<VmNode>> connect)
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(ShadowRequest.LeaseSeconds),
        RetryInterval = TimeSpan.FromSeconds(1);

    private Exception? _failure;

    public ShadowMember(NodeReference node)
        : this(node.Name, node.ConnectAsync) { }

    public string Name => name;

    /// <summary>The release as it was sent; null before that.</summary>
    public PublishedRelease? Sent { get; set; }

    /// <summary>Whether the node may have the shadow.</summary>
    public bool IsStarted { get; set; }

    /// <summary>The shadow as the node last reported it; null before it has started.</summary>
    public ShadowInfo? Info { get; set; }

    /// <summary>The first thing that went wrong; null if nothing has.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Why the shadow could not be removed; null if it was, or nobody has tried.</summary>
    public Exception? RemovalFailure { get; set; }

    /// <summary>Whether the shadow runs with its copy of the state.</summary>
    public bool IsReady => Failure is null && Info?.State == ShadowState.Running;

    public Task<VmNode> ConnectAsync(CancellationToken cancellation) => connect(cancellation);

    public void Fail(Exception error) => Interlocked.CompareExchange(ref _failure, error, null);

    /// <summary>Sends a request. While the node is unreachable, it is repeated for as long as a lease lasts.</summary>
    public async Task<T> AskAsync<T>(Func<NodeClient, CancellationToken, Task<T>> ask, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(Lease);
        for (var silence = Stopwatch.StartNew(); ; await Task.Delay(RetryInterval, cancellation).ConfigureAwait(false))
        {
            try
            {
                VmNode node = await connect(late.Token).ConfigureAwait(false);
                return await ask(node.Client, late.Token).ConfigureAwait(false);
            }
            catch (NodeException) when (silence.Elapsed + (2 * RetryInterval) < Lease)
            {
                // The daemon may be restarting, or the connection may come back.
            }
            catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
            {
                throw NodeErrorKind.TimedOut.At(name, $"it has not responded for {Lease.TotalSeconds} s.", error);
            }
        }
    }

    /// <summary>Removes a shadow, and waits until nothing of it is left.</summary>
    /// <exception cref="NodeException">The node is unreachable, or the cleanup hook fails.</exception>
    public async Task RemoveAsync(string application, string id, bool force, CancellationToken cancellation)
    {
        Task<ShadowInfo?> first = AskAsync(
            async (client, token) =>
            {
                await client.RemoveShadowAsync(application, id, force, token).ConfigureAwait(false);
                return await client.FindShadowAsync(application, token).ConfigureAwait(false);
            },
            cancellation
        );
        Stopwatch? failing = null;
        for (
            ShadowInfo? shadow = await first.ConfigureAwait(false);
            shadow?.Id == id;
            shadow = await AskAsync((client, token) => client.FindShadowAsync(application, token), cancellation)
                    .ConfigureAwait(false)
        )
        {
            // The node's first retries come within seconds.
            if (shadow.CleanupFailure is { } failure && (failing ??= Stopwatch.StartNew()).Elapsed > Lease / 3 && !force)
                throw NodeErrorKind.ShadowNotRemoved.At(
                    name,
                    $"the shadow of {application} has not cleaned up, and the node keeps trying. {failure} "
                        + "Remove-AppShadow -AbandonCleanup gives the cleanup up."
                );
            await Task.Delay(ShadowGroup.PollInterval, cancellation).ConfigureAwait(false);
        }
    }
}

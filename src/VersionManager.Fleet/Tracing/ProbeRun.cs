using System.Security.Cryptography;
using VersionManager.Contracts.Tracing;

namespace VersionManager.Fleet.Tracing;

/// <summary>Traces an application on some nodes, sends a probe to two versions, and collects what the nodes recorded.</summary>
/// <param name="application">The application's name.</param>
/// <param name="nodes">The nodes, beginning with the one that sends the probes.</param>
/// <param name="throttle">How many nodes to ask at once.</param>
internal sealed class ProbeRun(string application, IReadOnlyList<VmNode> nodes, int throttle)
{
    private const int MostDiversions = 6,
        MostReadings = 10,
        SpareSeconds = 60;

    private static readonly TimeSpan DiversionInterval = TimeSpan.FromMilliseconds(250),
        RefusalLifetime = TimeSpan.FromSeconds(1),
        EndTimeout = TimeSpan.FromSeconds(5);

    private readonly string _id = RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>How long the nodes must have recorded nothing new before the traces count as complete.</summary>
    public required TimeSpan Quiet { get; init; }

    /// <summary>Gets the name of each step.</summary>
    public required Action<string> Progress { get; init; }

    /// <summary>Runs the probes, the baseline's first. The traces end also on failure and cancellation.</summary>
    /// <exception cref="NodeException">A node failed, or the entry node does not run both versions.</exception>
    /// <exception cref="ProblemException">A node refused.</exception>
    public async Task<IReadOnlyList<NodeTrace>> RunAsync(
        string marker,
        IReadOnlyList<ProbeRequest> probes,
        CancellationToken cancellation
    )
    {
        double seconds = probes.Sum(probe => probe.TimeoutSeconds) + (MostReadings * Quiet.TotalSeconds) + SpareSeconds;
        var request = new TraceRequest(
            [.. probes.Select(probe => probe.Version)],
            marker,
            Math.Min(seconds, TraceRequest.MaximalSeconds)
        );
        try
        {
            Progress("Starting the traces");
            await StartAsync(request, cancellation).ConfigureAwait(false);
            foreach (ProbeRequest probe in probes)
            {
                Progress($"Probing {probe.Version}");
                await nodes[0].Client.SendProbeAsync(application, _id, probe, cancellation).ConfigureAwait(false);
            }
            Progress("Reading the traces");
            return await ReadAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            await EndAsync().ConfigureAwait(false);
        }
    }

    private async Task StartAsync(TraceRequest request, CancellationToken cancellation)
    {
        NodeTrace[] traces = await PutAsync().ConfigureAwait(false);
        if (request.Versions.Except(traces[0].Info.Versions.Select(trace => trace.Version)).FirstOrDefault() is { } missing)
            throw NodeErrorKind.VersionNotFound.At(
                nodes[0].Name,
                $"{application} {missing} does not run there. The entry node must run both versions."
            );
        // The kernel repeats a refusal from before the trace for this long, which would look like a node that sends nothing.
        await Task.Delay(RefusalLifetime, cancellation).ConfigureAwait(false);
        // The second round diverts the responses of UDP flows. Further ones wait for short offloaded connections to end.
        traces = await PutAsync().ConfigureAwait(false);
        for (int round = 2; round < MostDiversions && traces.Any(HasOpenConnection); round++)
        {
            await Task.Delay(DiversionInterval, cancellation).ConfigureAwait(false);
            traces = await PutAsync().ConfigureAwait(false);
        }

        Task<NodeTrace[]> PutAsync() =>
            AskAsync(client => client.StartTraceAsync(application, _id, request, cancellation), cancellation);

        static bool HasOpenConnection(NodeTrace node) =>
            node.Info.Versions.SelectMany(trace => trace.Gaps).Any(gap => gap.Kind == TraceGapKind.OpenConnection);
    }

    // The probe may travel on after the entry node has responded.
    private async Task<NodeTrace[]> ReadAsync(CancellationToken cancellation)
    {
        NodeTrace[] traces = await GetAsync().ConfigureAwait(false);
        for (int reading = 1; reading < MostReadings; reading++)
        {
            await Task.Delay(Quiet, cancellation).ConfigureAwait(false);
            long before = Size(traces);
            traces = await GetAsync().ConfigureAwait(false);
            if (Size(traces) == before)
                return traces;
        }
        // A message that one version has not sent yet must not count as missing.
        return
        [
            .. traces.Select(node =>
                node with
                {
                    Info = node.Info with { Versions = [.. node.Info.Versions.Select(Unfinished)] },
                }
            ),
        ];

        Task<NodeTrace[]> GetAsync() => AskAsync(client => client.GetTraceAsync(application, _id, cancellation), cancellation);

        static long Size(NodeTrace[] all) =>
            all.SelectMany(node => node.Info.Versions).SelectMany(trace => trace.Messages).Sum(message => 1 + message.Length);

        static VersionTrace Unfinished(VersionTrace trace) =>
            trace with
            {
                Gaps = [.. trace.Gaps, new TraceGap(TraceGapKind.Full)],
            };
    }

    // Waits for every node even if one fails, so that no trace starts after its end was requested.
    private async Task<NodeTrace[]> AskAsync(Func<NodeClient, Task<TraceInfo>> ask, CancellationToken cancellation)
    {
        using var slots = new SemaphoreSlim(throttle);
        return await Task.WhenAll(nodes.Select(OneAsync)).ConfigureAwait(false);

        async Task<NodeTrace> OneAsync(VmNode node)
        {
            await slots.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                return new NodeTrace(node.Name, await ask(node.Client).ConfigureAwait(false));
            }
            finally
            {
                slots.Release();
            }
        }
    }

    // A trace that cannot be ended expires.
    private async Task EndAsync()
    {
        using var late = new CancellationTokenSource(EndTimeout);
        Task ended = Task.WhenAll(
            nodes.Select(async node => await node.Client.EndTraceAsync(application, _id, late.Token).ConfigureAwait(false))
        );
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

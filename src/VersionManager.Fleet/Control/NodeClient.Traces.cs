using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>Starts a trace, or diverts its flows to the relay again.</summary>
    public Task<TraceInfo> StartTraceAsync(string application, string id, TraceRequest request, CancellationToken cancellation) =>
        ReadAsync(PutAsync(TracePath(application, id), request, cancellation), ContractsJson.Default.TraceInfo);

    /// <summary>Sends a probe to a traced version, and waits for its response.</summary>
    public Task SendProbeAsync(string application, string id, ProbeRequest probe, CancellationToken cancellation) =>
        PostAsync(TracePath(application, id) + "/probes", probe, cancellation, TimeSpan.FromSeconds(probe.TimeoutSeconds));

    /// <summary>What a trace has recorded.</summary>
    public Task<TraceInfo> GetTraceAsync(string application, string id, CancellationToken cancellation) =>
        GetAsync(TracePath(application, id), ContractsJson.Default.TraceInfo, cancellation);

    /// <summary>Discards a trace, if it is still there.</summary>
    public Task EndTraceAsync(string application, string id, CancellationToken cancellation) =>
        DeleteAsync(TracePath(application, id), cancellation);

    private static string TracePath(string application, string id) => $"/v1/traces/{Escape(application)}/{id}";
}

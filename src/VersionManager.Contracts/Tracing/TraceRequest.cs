namespace VersionManager.Contracts.Tracing;

/// <summary>Starts a trace of an application's messages on one node: <c>PUT /v1/traces/{application}/{id}</c>.</summary>
/// <param name="Versions">The two versions to trace. One that has a shadow stands for its shadow.</param>
/// <param name="Marker">The text by which the probe's messages are recognised.</param>
/// <param name="Seconds">The time after which the node discards the trace, 1 to <see cref="MaximalSeconds"/>.</param>
public sealed record TraceRequest(IReadOnlyList<Version> Versions, string Marker, double Seconds)
{
    /// <summary>The longest lifetime of a trace.</summary>
    public const int MaximalSeconds = 900;

    /// <summary>The fewest characters of a marker. A shorter one would occur in other traffic by chance.</summary>
    public const int ShortestMarker = 6;

    /// <summary>The most characters of a marker.</summary>
    public const int LongestMarker = 256;
}

/// <summary>Sends a probe to a traced version: <c>POST /v1/traces/{application}/{id}/probes</c>. It has either a
/// <see cref="Payload"/> or a <see cref="Command"/>.</summary>
/// <param name="Version">The version.</param>
/// <param name="TimeoutSeconds">How long to wait for the whole response, at most <see cref="MaximalSeconds"/>.</param>
public sealed record ProbeRequest(Version Version, double TimeoutSeconds)
{
    /// <summary>The longest timeout.</summary>
    public const int MaximalSeconds = 300;

    /// <summary>The protocol of <see cref="Port"/>.</summary>
    public TransportProtocol? Protocol { get; init; }

    /// <summary>A managed port of the application.</summary>
    public int Port { get; init; }

    /// <summary>The bytes to send, at most <see cref="TraceMessage.MaximalData"/>.</summary>
    public byte[]? Payload { get; init; }

    /// <summary>The silence after which a response is complete; null to wait until the connection is closed.</summary>
    public double? QuietSeconds { get; init; }

    /// <summary>A program and its arguments, to run in the guest. Its output and exit status are the response.</summary>
    public IReadOnlyList<string>? Command { get; init; }
}

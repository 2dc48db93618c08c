namespace VersionManager.GatewayService.Comparison;

/// <summary>The limits of mirroring (docs/reference/comparison-rules.md).</summary>
internal sealed record MirrorOptions
{
    /// <summary>The memory for all copied requests and the active version's responses. Reads get half of it.</summary>
    public int QueueBytes { get; init; } = 16 << 20;

    public int MaxRequestBytes { get; init; } = 4 << 20;

    /// <summary>The most requests in flight at the shadow.</summary>
    public int Concurrency { get; init; } = 16;

    /// <summary>How long copies collect before they are sent. Most clients then never share the CPU with the mirror.</summary>
    public TimeSpan BatchDelay { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>After this wait, a request is sent as early as causality allows.</summary>
    public TimeSpan Backlog { get; init; } = TimeSpan.FromMilliseconds(250);

    public TimeSpan MaxReadWait { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan MaxWriteWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The shadow's time for a response, in addition to twice what the active version took.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A body that takes longer is a stream, and a read that takes longer is a long poll.</summary>
    public TimeSpan StreamAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The most reads per second that are repeated on the active version.</summary>
    public int RepeatsPerSecond { get; init; } = 20;

    /// <summary>The pause between repeated reads that reveals a value which changes once a second.</summary>
    public TimeSpan RepeatPause { get; init; } = TimeSpan.FromMilliseconds(1100);
}

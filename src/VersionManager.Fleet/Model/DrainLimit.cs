using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>How long a stop waits for clients; see <see cref="StopVersionRequest"/>.</summary>
internal readonly record struct DrainLimit(int Seconds, bool FinishRequests)
{
    public int RequestSeconds => FinishRequests ? Math.Max(Seconds, StopVersionRequest.RequestSeconds) : Seconds;

    /// <summary>The limit as plans state it.</summary>
    public override string ToString() =>
        RequestSeconds > Seconds ? $"after up to {RequestSeconds} s for gateway requests and {Seconds} s for other connections"
        : Seconds > 0 ? $"after up to {Seconds} s for requests and connections"
        : "at once";
}

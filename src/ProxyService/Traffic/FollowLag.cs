using System.Globalization;

namespace VersionManager.ProxyService.Traffic;

/// <summary>How far an older version was behind the active one, as the follow hook reported it.</summary>
/// <param name="Follower">The older version.</param>
/// <param name="Bytes">The lag; null if the hook reported only that it was ready.</param>
/// <param name="Time">When it was reported.</param>
internal sealed record FollowLag(Version Follower, long? Bytes, DateTimeOffset Time)
{
    /// <summary>The hook's message if it gave no lag. It names what is not replicated.</summary>
    public string? Status { get; init; }

    /// <summary>A sentence for operators about the node with this address.</summary>
    public string Describe(string address) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"On {address}, {Follower} was {(Bytes is { } bytes ? $"{bytes} bytes behind" : "following, with an unknown lag,")} "
                + $"at {Time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC."
        ) + (Status is null ? "" : $" The follow hook said: {Status}");
}

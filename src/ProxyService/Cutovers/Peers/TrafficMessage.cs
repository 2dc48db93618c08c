using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Signing;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Cutovers.Peers;

/// <summary>The envelope of every request and response on a <c>traffic</c> connection. Unknown fields are ignored.</summary>
/// <param name="Format">Increases only if an older daemon must reject the message.</param>
/// <param name="Traffic">The sender's record. As a request, it asks for the receiver's.</param>
/// <param name="Progress">The sender's progress in its latest cutover.</param>
/// <param name="Cutover">The cutover that a request is about. Without a phase, it asks for a dry run of the checks.</param>
/// <param name="Phase">The phase that the receiver is to run.</param>
/// <param name="Note">The note of the check hook.</param>
/// <param name="Problem">Why the request failed.</param>
/// <param name="Rollout">The sender's rollout. As a request, it asks for the receiver's.</param>
/// <param name="Warnings">The warnings of the check hook.</param>
/// <param name="Fence">From a member that a pending cutover excludes: that its clients are not fenced yet.</param>
/// <param name="Probe">In place of a phase: the cutover waits, and the receiver is to check its copy.</param>
/// <param name="Clients">In the response to a dry run: the open connections.</param>
/// <param name="Facts">In the response to a dry run: the lines of the plan.</param>
internal sealed record TrafficMessage(
    int Format = TrafficMessage.CurrentFormat,
    PeerTraffic? Traffic = null,
    CutoverProgress? Progress = null,
    Cutover? Cutover = null,
    CutoverPhase? Phase = null,
    string? Note = null,
    Problem? Problem = null,
    RolloutSummary? Rollout = null,
    IReadOnlyList<string>? Warnings = null,
    OpenFence? Fence = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Probe = false,
    IReadOnlyList<PlannedClients>? Clients = null,
    IReadOnlyList<PlanFact>? Facts = null
)
{
    /// <summary>The purpose in the connection's header.</summary>
    public const string Purpose = "traffic";

    public const int CurrentFormat = 1;

    private const int MaximalLength = 1 << 20;

    /// <summary>Reads the next message; null if the peer closed the connection instead.</summary>
    /// <exception cref="IOException">The message is truncated or malformed.</exception>
    public static async Task<TrafficMessage?> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] prefix = new byte[sizeof(int)];
        if (await stream.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false, cancellation) < prefix.Length)
            return null;
        int length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (length is < 0 or > MaximalLength)
            throw new IOException($"The peer announced a traffic message of {length} bytes.");
        byte[] json = new byte[length];
        await stream.ReadExactlyAsync(json, cancellation);
        return Parse(json) ?? throw new IOException("The peer sent a malformed traffic message, or one of a newer format.");
    }

    /// <summary>Parses and validates a message; null if it is malformed.</summary>
    public static TrafficMessage? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            TrafficMessage message = StoredJson.Read(json, TrafficJson.Default.TrafficMessage);
            return
                message.Format == CurrentFormat
                && Enum.IsDefined(message.Phase ?? default)
                && IsValid(message.Cutover)
                && IsValid(message.Traffic)
                ? message
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, TrafficJson.Default.TrafficMessage);

    public async Task WriteAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] frame = [0, 0, 0, 0, .. ToJson()];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        await stream.WriteAsync(frame, cancellation);
    }

    private static bool IsValid(PeerTraffic? peer) =>
        peer is null
        || (
            IsValid(peer.Active)
            && peer.Cluster.Generation is >= 0 and < int.MaxValue
            && IsValid(peer.Cluster.Members)
            && IsValid(peer.Cluster.Excluded)
            && IsValid(peer.Cluster.Proof)
            && IsValid(peer.Pending?.Cutover)
            && IsValid(peer.Last?.Cutover)
        );

    // These values become variables of hooks.
    private static bool IsValid(Cutover? cutover) =>
        cutover is null
        || (
            cutover.Id.Length == 16
            && cutover.Id.All(char.IsAsciiHexDigitLower)
            && (cutover.Signature is null || RecordSignature.IsWellFormed(cutover.Signature.Value))
            && IsValid(cutover.From)
            && IsValid(cutover.To)
            && IsValid(cutover.Members)
            && IsValid(cutover.Excluded)
            && cutover.Members.Contains(cutover.Coordinator)
            && cutover.MaxPauseMilliseconds is >= 1 and <= ReleaseMigration.LongestPauseMilliseconds
        );

    private static bool IsValid(Version? version) => version is null || VersionCode.Fits(version);

    private static bool IsValid(IReadOnlyList<string> addresses) =>
        addresses.Count <= Cluster.MaximalSize && addresses.All(Cluster.IsAddress);
}

/// <summary>A fence that is not complete.</summary>
/// <param name="Error">Why the last attempt failed; null while the first one runs.</param>
internal sealed record OpenFence(string? Error = null);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(TrafficMessage))]
internal sealed partial class TrafficJson : JsonSerializerContext;

using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>The kinds of message on a stream of purpose <c>offload</c>.</summary>
internal enum OffloadMessageKind
{
    /// <summary>A heartbeat.</summary>
    Beat,

    /// <summary>From the node: its complete offers.</summary>
    Offers,

    /// <summary>From the subscriber: it has deleted all tracked flows that contradict those offers.</summary>
    Ready,

    /// <summary>From the node: its kernel takes the subscriber's flows by those offers.</summary>
    Open,
}

/// <summary>A message between a node and a subscriber.</summary>
/// <param name="Kind">The kind of message.</param>
/// <param name="Number">The number of the offers that it concerns; 0 in a beat.</param>
/// <param name="Offers">In <see cref="OffloadMessageKind.Offers"/>: the offers.</param>
/// <param name="Addresses">In <see cref="OffloadMessageKind.Offers"/>: the sender's IPv6 addresses, if its guests have
/// IPv6.</param>
/// <param name="TakesIp6">In <see cref="OffloadMessageKind.Offers"/>: whether the sender takes flows over IPv6.</param>
/// <param name="ProbePort">In <see cref="OffloadMessageKind.Open"/>: the port for a <see cref="PortProbe"/>.</param>
/// <param name="Maximal">In a beat: the sender's maximal version of each application, as in a version header.</param>
/// <param name="Marks">In a beat: the digest of the sender's marks of each application, as in a version header.</param>
/// <param name="Releases">In a beat: what stands for the releases of the maximal versions.</param>
internal sealed record OffloadMessage(
    OffloadMessageKind Kind,
    long Number = 0,
    IReadOnlyList<VersionOffer>? Offers = null,
    IReadOnlyDictionary<string, Version>? Maximal = null,
    IReadOnlyDictionary<string, ulong>? Marks = null,
    IReadOnlyDictionary<string, string>? Releases = null,
    IReadOnlyList<string>? Addresses = null,
    bool? TakesIp6 = null,
    int? ProbePort = null
)
{
    /// <summary>The <see cref="Addresses"/>, without what is none; at most 16.</summary>
    public IReadOnlyList<IPAddress> ReadAddresses() =>
        [
            .. from text in (Addresses ?? []).Take(16)
            let address = IPAddress.TryParse(text, out IPAddress? parsed) ? parsed : null
            where address?.AddressFamily == AddressFamily.InterNetworkV6
            select address,
        ];

    /// <summary>Whether two beats have the same content.</summary>
    public bool SaysTheSameAs(OffloadMessage other) =>
        AreEqual(Maximal, other.Maximal) && AreEqual(Marks, other.Marks) && AreEqual(Releases, other.Releases);

    private static bool AreEqual<T>(IReadOnlyDictionary<string, T>? one, IReadOnlyDictionary<string, T>? other) =>
        (one ?? ImmutableDictionary<string, T>.Empty)
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .SequenceEqual((other ?? ImmutableDictionary<string, T>.Empty).OrderBy(pair => pair.Key, StringComparer.Ordinal));
}

/// <summary>The JSON serialization of messages.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(OffloadMessage))]
internal sealed partial class OffloadJson : JsonSerializerContext;

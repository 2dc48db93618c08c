using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;

namespace VersionManager.Fleet;

/// <summary>The result of tracing a probe through two versions: the output of <c>Compare-AppVersion -PerHop</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that was compared.</param>
/// <param name="Baseline">The version that it was compared with.</param>
/// <param name="Verdict">Whether the versions sent the same messages.</param>
/// <param name="Node">The first node whose inputs agree and whose output differs; null unless the verdict is Different.</param>
/// <param name="Reason">Why, in sentences. It quotes no message.</param>
/// <param name="Hops">The probe's messages, in causal order.</param>
public sealed record AppHopComparison(
    string Application,
    Version Version,
    Version Baseline,
    ComparisonVerdict Verdict,
    string? Node,
    string Reason,
    IReadOnlyList<AppHop> Hops
);

/// <summary>One message of a probe, as each version sent it.</summary>
/// <param name="Number">Its position in causal order, from 1.</param>
/// <param name="From">The sending node, or <see cref="Client"/>. A node that was not traced appears by its address.</param>
/// <param name="To">The receiving node, or <see cref="Client"/>.</param>
/// <param name="IsSame">Whether both versions sent it, with the same content after normalization.</param>
/// <param name="Baseline">The baseline's message; null if it sent none.</param>
/// <param name="Compared">The compared version's message; null if it sent none.</param>
public sealed record AppHop(int Number, string From, string To, bool IsSame, HopMessage? Baseline, HopMessage? Compared)
{
    /// <summary>Stands for the sender of the probe.</summary>
    public const string Client = "(client)";

    /// <summary>The baseline's normalized message, from shortly before the first difference, on one line.</summary>
    public string? BaselineExcerpt { get; init; }

    /// <summary>The same part of the compared version's message.</summary>
    public string? ComparedExcerpt { get; init; }
}

/// <summary>A captured message, with the application's secrets redacted.</summary>
/// <param name="Version">The version that sent it.</param>
/// <param name="From">The sending node, or <see cref="AppHop.Client"/>.</param>
/// <param name="To">The receiving node, or <see cref="AppHop.Client"/>.</param>
/// <param name="Protocol">Its protocol; null for a command and its output.</param>
/// <param name="SourcePort">The sender's port; 0 for the client.</param>
/// <param name="DestinationPort">The receiver's port; 0 for the client.</param>
/// <param name="Length">Its length on the wire, in bytes.</param>
public sealed record HopMessage(
    Version Version,
    string From,
    string To,
    TransportProtocol? Protocol,
    int SourcePort,
    int DestinationPort,
    long Length
)
{
    /// <summary>Its first 32 KiB.</summary>
    public byte[] Bytes { get; init; } = [];

    /// <summary>Whether it is longer than what was captured.</summary>
    public bool IsTruncated => Length > Contracts.Tracing.TraceMessage.MaximalData;

    /// <summary>The bytes as UTF-8, with control characters escaped and CRLF as LF.</summary>
    public string Text => TerminalText.Escape(Encoding.UTF8.GetString(Bytes));

    /// <summary>The same as <see cref="Text"/>.</summary>
    public override string ToString() => Text;
}

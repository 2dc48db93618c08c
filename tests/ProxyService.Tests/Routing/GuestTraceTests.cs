using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath.Tracing;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Which messages a trace attributes to the probe, and its limits.</summary>
public sealed class GuestTraceTests
{
    private static readonly FlowKey Tcp = new(TransportProtocol.Tcp, Peer: 1, GuestPort: 40000, PeerPort: 80),
        Udp = Tcp with { Protocol = TransportProtocol.Udp };

    private readonly GuestTrace _trace = new(new ReleaseKey("App", new Version(1, 0)), "marker"u8.ToArray());

    private VersionTrace Recorded => _trace.Read(_ => true);

    private IEnumerable<(string, bool)> Messages =>
        Recorded.Messages.Select(message => (Encoding.UTF8.GetString(message.Data), message.IsShared));

    [Fact]
    public void Connection_WithTheMarkerAcrossReads_KeepsTheRequestAndItsResponse()
    {
        Talk(">a mar", ">ker b", "<o", "<k");
        Assert.Equal([("a marker b", false), ("ok", false)], Messages);
    }

    [Fact]
    public void Connection_ReusedForOtherRequests_KeepsNoneOfThem()
    {
        Talk(">one", "<1", ">marker", "<re marker", ">two", "<2");
        Assert.Equal([("marker", true), ("re marker", true)], Messages);
    }

    [Fact]
    public void Connection_WithoutResponses_IsSharedOnceMoreFollows()
    {
        Talk(">marker", ">next");
        Assert.Equal([("markernext", true)], Messages);
    }

    [Theory]
    [InlineData(">marker,<ok", "ok", false)]
    [InlineData(">other,>marker,<ok", "ok", true)]
    [InlineData(">other,>marker,<re other,<re marker,>more", "re marker", false)]
    public void Datagram_AfterAMarkedOne_IsItsResponse(string datagrams, string response, bool isShared)
    {
        foreach (string datagram in datagrams.Split(','))
            _trace.Record(Udp, datagram[0] == '>', Encoding.UTF8.GetBytes(datagram[1..]));
        Assert.Equal([("marker", false), (response, isShared)], Messages);
    }

    [Fact]
    public void Exchange_WithoutTheMarker_IsAGapOnlyAfterTheProbeArrived()
    {
        Talk(">one", "<1");
        Assert.Empty(Recorded.Gaps);
        _trace.RecordProbe(TransportProtocol.Tcp, 80, "marker"u8);
        Talk(">two", "<2");
        Assert.Equal((TraceGapKind.Exchange, "0.0.0.1"), Recorded.Gaps.Select(gap => (gap.Kind, gap.Peer)).Single());
    }

    [Fact]
    public void LongMessages_ThatDifferAtTheEnd_AreTruncatedAndHaveDifferentHashes()
    {
        string filler = ">" + new string('x', TraceMessage.MaximalData);
        Talk(">marker", filler, ">a");
        Talk(">marker", filler, ">b");
        Assert.All(Recorded.Messages, message => Assert.Equal(TraceMessage.MaximalData, message.Data.Length));
        Assert.All(Recorded.Messages, message => Assert.Equal(TraceMessage.MaximalData + 7, message.Length));
        Assert.NotEqual(Recorded.Messages[0].Hash, Recorded.Messages[1].Hash);
    }

    [Fact]
    public void Trace_FloodedWithTheMarker_StopsAndSaysSo()
    {
        for (int i = 0; i < 4 * GuestTrace.MaximalMessages; i++)
            _trace.Record(Udp, isOutput: false, "marker"u8);
        Assert.Equal(GuestTrace.MaximalMessages + 1, Recorded.Messages.Count);
        Assert.Equal([new TraceGap(TraceGapKind.Full)], Recorded.Gaps);
    }

    [Fact]
    public void Trace_FloodedWithOtherTraffic_KeepsNothing()
    {
        byte[] other = new byte[TraceMessage.MaximalData];
        for (int i = 0; i < 2 * GuestTrace.MaximalBytes / other.Length; i++)
            _trace.Record(Udp, isOutput: false, other);
        Assert.Empty(Recorded.Messages);
        Assert.Empty(Recorded.Gaps);
    }

    // '>' is sent by the guest, and '<' received.
    private void Talk(params string[] reads)
    {
        TracedFlow flow = _trace.Follow(Tcp, isNew: true);
        foreach (string read in reads)
            _trace.Record(flow, read[0] == '>', Encoding.UTF8.GetBytes(read[1..]));
    }
}

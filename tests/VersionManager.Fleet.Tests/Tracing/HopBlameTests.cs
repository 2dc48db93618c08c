using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Tracing;
using VersionManager.Fleet.Tracing;

namespace VersionManager.Fleet.Tests.Tracing;

/// <summary>
/// Verdicts on traces that are written as messages in the order in which they happened. "ab:x" is the text x from node a to node
/// b, and "." is the client. A "!" instead of the colon is a message that was lost, and a "~" one on a shared connection.
/// </summary>
public sealed class HopBlameTests
{
    private const string Chain = ".a:q ab:q bc:q cb:r ba:r a.:r",
        Fork = ".a:q ab:q ac:q ba:r ca:s a.:t";

    private static readonly Version Old = new(1, 0),
        New = new(2, 0);

    [Theory]
    [InlineData(Chain, ".a:q ab:q bc:X cb:Y ba:Y a.:Y", "b", "a different message to c")]
    [InlineData(Chain, ".a:q ab:q bc:q cb:Y ba:Y a.:Y", "c", "a different message to b")]
    [InlineData(Chain, ".a:q ab:q bc:q cb:r ba:Y a.:Y", "b", "a different message to a")]
    [InlineData(Chain, ".a:q ab:q bc:q cb:r ba:r a.:Y", "a", "a different message to the client")]
    [InlineData(Chain, ".a:q ab:q bc:X cb:r ba:r a.:r", "b", "a different message to c")]
    [InlineData(Chain, ".a:q ab:q", "b", "no message to c")]
    [InlineData(Chain, ".a:q ab:q ba:502 a.:502", "b", "no message to c")]
    [InlineData(Chain, ".a:q ab:q bc:q ba:504 a.:504", "c", "no message to b")]
    [InlineData(Chain, ".a:q ab:q bd:q db:r ba:r a.:r", "b", "no message to c and an extra message to d")]
    [InlineData(Chain, ".a:q ab:q bc:q bc:q cb:r ba:r a.:r", "b", "an extra message to c")]
    [InlineData(Fork, ".a:q ac:q ab:q ca:X ba:r a.:Y", "c", "a different message to a")]
    [InlineData(Fork, ".a:q ab:q ac:q ba:X ca:X a.:Y", "b", "the output of c differs too")]
    public void Fault_OnOneNode_IsBlamedOnIt(string baseline, string compared, string node, string reason)
    {
        AppHopComparison result = Compare(baseline, compared);
        Assert.Equal((ComparisonVerdict.Different, node), (result.Verdict, result.Node));
        Assert.Contains(reason, result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Chain, Chain)]
    [InlineData(Fork, ".a:q ac:q ca:s ab:q ba:r a.:t")]
    [InlineData(".a:q ab:1 ab:2", ".a:q ab:2 ab:1")]
    public void SameMessages_InAnyOrder_AreTheSame(string baseline, string compared) =>
        Assert.Equal(ComparisonVerdict.Same, Compare(baseline, compared).Verdict);

    [Fact]
    public void Hops_AreInCausalOrder_WhateverTheOrderOfTheNodes() =>
        Assert.Equal(
            ["(client)a", "ab", "bc", "cb", "ba", "a(client)"],
            Compare(Chain, Chain, traced: "dcba").Hops.Select(hop => hop.From + hop.To)
        );

    [Theory]
    [InlineData(Chain, ".a:q ab:q bc!q ba:504 a.:504", "abc", "It was lost")]
    [InlineData(Chain, ".a:q ab:q bc:q ba:504 cb:r a.:504", "abc", "may have timed out")]
    [InlineData(Chain, ".a:q ab:q bc:q cb:Y ba:Y a.:Y", "ab", "includes 10.0.0.c")]
    [InlineData(Chain, Chain, "ac", "includes 10.0.0.b")]
    [InlineData(Chain, ".a:q ab:q ba:502 a.:502", "ab", "includes 10.0.0.c")]
    [InlineData(Chain, ".a:q ab:q bc~qX cb:r ba:r a.:r", "abc", "shares its flow")]
    [InlineData(".a:q a.:r", ".a:q a.:r", "abc", "left the entry node")]
    public void Trace_ThatCannotTell_BlamesNobody(string baseline, string compared, string traced, string reason) =>
        AssertInconclusive(Compare(baseline, compared, traced), reason);

    [Theory]
    [InlineData(TraceGapKind.OpenConnection, "open before the trace")]
    [InlineData(TraceGapKind.FailedConnection, "failed")]
    [InlineData(TraceGapKind.Exchange, "without the marker")]
    [InlineData(TraceGapKind.Ip6, "IPv6")]
    [InlineData(TraceGapKind.Full, "incomplete")]
    public void Gap_ThatMayHideTheRestOfTheRoute_BlamesNobody(TraceGapKind kind, string reason)
    {
        const string Short = ".a:q ab:q ba:r a.:r";
        var gap = new TraceGap(kind, "10.0.0.c");
        AssertInconclusive(Compare(Short, ".a:q ab:q ba:Y a.:Y", gapAtB: gap), reason);
        AssertInconclusive(Compare(Short, Short, gapAtB: gap), reason);
    }

    [Theory]
    [InlineData(TraceGapKind.OpenConnection)]
    [InlineData(TraceGapKind.Exchange)]
    [InlineData(TraceGapKind.OffloadedDatagrams)]
    public void Gap_BesideTheProbesOwnMessages_IsBackground(TraceGapKind kind) =>
        Assert.Equal("b", Compare(Chain, ".a:q ab:q bc:q cb:r ba:Y a.:Y", gapAtB: new TraceGap(kind, "10.0.0.c")).Node);

    [Fact]
    public void Normalize_OfAnotherEncoding_FindsTheRealDifference()
    {
        const string Shouted = ".a:Q ab:Q bc:Q cb:Y ba:Y a.:Y";
        Assert.Equal("a", Compare(Chain, Shouted).Node);
        Assert.Equal("c", Compare(Chain, Shouted, normalize: message => message.Text.ToUpperInvariant()).Node);
    }

    [Fact]
    public void Messages_ThatDifferBeyondTheCapture_CountOnlyWithoutNormalization()
    {
        string route = $".a:q ab:q ba:{new string('x', TraceMessage.MaximalData)}";
        Assert.Equal("b", Compare(route + "1", route + "2").Node);
        AssertInconclusive(Compare(route + "1", route + "2", normalize: message => message.Text), "longer than");
    }

    [Fact]
    public void Excerpts_BeginNearTheDifference_AndAreEscaped()
    {
        AppHop hop = Compare(".a:q ab:0123456789abcdefX", ".a:q ab:0123456789abcdef\u001b").Hops[1];
        Assert.Equal(("89abcdefX", @"89abcdef\x1b"), (hop.BaselineExcerpt, hop.ComparedExcerpt));
        Assert.DoesNotContain('\u001b', hop.Compared!.Text);
    }

    [Fact]
    public void HttpMessages_WithOtherDatesAndChunks_AreTheSame()
    {
        const string Head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n";
        string whole = HttpMessageText.Normalize($"{Head}Date: 1\r\n\r\n4\r\nabcd\r\n0\r\n\r\n");
        Assert.Equal(whole, HttpMessageText.Normalize($"{Head}date: 2\r\n\r\n1\r\na\r\n3\r\nbcd\r\n0\r\n\r\n"));
        Assert.NotEqual(whole, HttpMessageText.Normalize($"{Head}Date: 1\r\n\r\n4\r\nabcd\r\n"));
        Assert.NotEqual(whole, HttpMessageText.Normalize($"{Head}Date: 1\r\n\r\n4\r\nabcX\r\n0\r\n\r\n"));
    }

    [Theory]
    [InlineData("GET /", "/", "A", "b")]
    [InlineData("GET", "/a b", "A", "b")]
    [InlineData("GET", "/", "A", "b\r\nC: d")]
    [InlineData("GET", "/", "content-length", "3")]
    public void HttpProbe_WithAnInvalidPart_IsRefused(string method, string path, string name, string value) =>
        Assert.Throws<FormatException>(() => HttpProbe.Of(method, path, [(name, value)], body: null));

    private static void AssertInconclusive(AppHopComparison result, string reason)
    {
        Assert.Equal((ComparisonVerdict.Inconclusive, null), (result.Verdict, result.Node));
        Assert.Contains(reason, result.Reason, StringComparison.Ordinal);
    }

    private static AppHopComparison Compare(
        string baseline,
        string compared,
        string traced = "abcd",
        TraceGap? gapAtB = null,
        Func<HopMessage, string>? normalize = null
    )
    {
        return HopBlame.Compare("app", New, Old, [.. traced.Select(TraceOf)], normalize);

        NodeTrace TraceOf(char node)
        {
            TraceGap[] gaps = node == 'b' && gapAtB is not null ? [gapAtB] : [];
            return new NodeTrace(
                $"{node}",
                new TraceInfo(
                    [$"10.0.0.{node}"],
                    [new(Old, [.. Seen(baseline, node)], gaps), new(New, [.. Seen(compared, node)], gaps)]
                )
            );
        }
    }

    private static IEnumerable<TraceMessage> Seen(string route, char node) =>
        from step in route.Split(' ').Index()
        let isOutput = step.Item[0] == node
        where isOutput || (step.Item[1] == node && step.Item[2] != '!')
        let peer = step.Item[isOutput ? 1 : 0]
        let text = step.Item[3..]
        select new TraceMessage(
            step.Index + 1,
            isOutput,
            peer == '.' ? null : $"10.0.0.{peer}",
            TransportProtocol.Tcp,
            GuestPort: 80,
            PeerPort: 80,
            text.Length,
            Hash: text,
            Encoding.UTF8.GetBytes(text[..Math.Min(text.Length, TraceMessage.MaximalData)])
        )
        {
            IsShared = step.Item[2] == '~',
        };
}

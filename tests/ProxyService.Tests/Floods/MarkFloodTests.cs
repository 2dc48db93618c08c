using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Tests.Floods;

/// <summary>A peer that occupies the streams for marks, or fills the table of marks.</summary>
public sealed class MarkFloodTests
{
    private static readonly TestRelease One = TestRelease.Of("router", "1.0"),
        Two = TestRelease.Of("router", "2.0");
    private static readonly IPAddress Attacker = IPAddress.Parse("10.0.0.9"),
        Honest = IPAddress.Parse("10.0.0.2");

    [Fact]
    public async Task Streams_OfOnePeerThatIsSilent_LeaveRoomForOthers()
    {
        await using NodeHarness node = await StartAsync();
        List<Socket> clients = [];
        for (int i = 0; i < 60; i++)
            if (await OpenAsync(node, Attacker) is { } client)
                clients.Add(client);
        using Socket? honest = await OpenAsync(node, Honest);
        Assert.NotNull(honest);
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Marks_OfVersionsThatNobodyHas_LeaveRoomForOneThatRunsHere()
    {
        await using NodeHarness node = await StartAsync();
        MarkTable marks = node.Get<MarkTable>();
        for (int major = 8; major < 10; major++)
            marks.Merge(
                Attacker,
                "router",
                Message(Enumerable.Range(0, MarkMessage.MaximalCount).Select(i => new Version(major, i)))
            );
        marks.Merge(Honest, "router", Message([One.Key.Version]));
        await node.UntilAsync(() => node.Version(One.Key)?.State == Contracts.Control.AppVersionState.Obsolete);
        // What is told to others still fits into a message.
        Assert.NotEmpty(marks.Of("router").Write());
    }

    private static async Task<NodeHarness> StartAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.RunAsync(Two);
        return node;
    }

    private static MarkMessage Message(IEnumerable<Version> versions) =>
        new(
            VersionCode.None,
            [.. versions.Select(version => new VersionMark(VersionCode.Encode(version), false, DateTimeOffset.UnixEpoch, null))]
        );

    /// <summary>Opens a stream and sends nothing; null where it is refused.</summary>
    private static async Task<Socket?> OpenAsync(NodeHarness node, IPAddress peer)
    {
        var request = new PeerRequest(peer, MarkMessage.Purpose, "router", null);
        PeerAnswer answer = node.DataPath.Streams.Check(request);
        if (answer.Status != StreamStatus.Accepted)
            return null;
        (Socket near, Socket far) = await FakePeers.PairAsync(NodeHarness.Cancellation);
        _ = ServeAsync(node.DataPath.Streams, far, request, answer);
        return near;
    }

    private static async Task ServeAsync(IPeerStreamHandler streams, Socket socket, PeerRequest request, PeerAnswer answer)
    {
        using IDisposable? held = answer.Held;
        using PeerStream stream = new(socket, default);
        await streams.HandleAsync(stream, request, NodeHarness.Cancellation);
    }
}

using System.Net;
using VersionManager.DataPath.Fencing;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

/// <summary>Which unanswered requests a drain waits for. Times are milliseconds since the watch began.</summary>
public sealed class ConnectionActivityTests
{
    private ConnectionActivity _activity = new(opened: null);
    private uint _received,
        _sent;

    public ConnectionActivityTests() => Observe(0, payload: 0);

    [Theory]
    [InlineData(1500, true)]
    [InlineData(1600, false)]
    public void IsBusy_ReaderThatWasBlockedWhenTheWatchBegan_IsWaitedForOnlyBriefly(int now, bool isBusy)
    {
        Observe(1290, payload: 1);
        Request(1300);

        Assert.Equal(isBusy, IsBusy(now));
        Assert.True(_activity.MayReceive);
    }

    [Fact]
    public void IsBusy_ProducerWithSlowRequests_IsWaitedForUntilItHasItsResponse()
    {
        Observe(200, payload: 1);
        Request(1100);
        Observe(1300, payload: 1);
        Request(1310);
        Assert.True(IsBusy(2200));

        Observe(2210, payload: 1);

        Assert.Equal((false, false), (IsBusy(2220), _activity.MayReceive));
    }

    [Fact]
    public void MayReceive_SubscriberThatGotAPush_IsTrueWithoutARequest()
    {
        Request(100);
        Observe(101, payload: 1);
        Assert.False(_activity.MayReceive);

        Observe(500, payload: 1);

        Assert.True(_activity.MayReceive);
    }

    [Theory]
    [InlineData(60_000, false, 350)]
    [InlineData(400, false, 600)]
    [InlineData(0, false, 1000)]
    [InlineData(60_000, true, 1350)]
    public void IsUnderstood_TakesLonger_OnlyForAYoungConnectionOrAWaitingRequest(int age, bool isBlocked, int needed)
    {
        _activity = new(opened: null) { Age = TimeSpan.FromMilliseconds(age) };
        Observe(0, payload: 0);
        Request(100);
        Observe(101, payload: isBlocked ? (byte)0 : (byte)1);

        TimeSpan[] times = [TimeSpan.FromMilliseconds(needed - 1), TimeSpan.FromMilliseconds(needed)];

        Assert.Equal([false, true], times.Select(now => _activity.IsUnderstood(now, now)));
    }

    private bool IsBusy(int now) => _activity.IsBusy(TimeSpan.FromMilliseconds(350), TimeSpan.FromMilliseconds(now));

    private void Request(int now)
    {
        _received++;
        Observe(now, payload: 0);
    }

    private void Observe(int now, byte payload)
    {
        var end = new IPEndPoint(IPAddress.Loopback, 1);
        byte[] packet = new TcpSegment(end, end, TcpSegment.Ack, _sent, _received).ToPacket();
        // The low byte of IPv4's total length.
        packet[3] += payload;
        _sent += payload;
        _activity.Observe(TcpSegment.Parse(packet)!, TimeSpan.FromMilliseconds(now));
    }
}

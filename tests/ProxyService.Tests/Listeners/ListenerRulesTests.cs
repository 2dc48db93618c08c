using System.Net;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Tests.Listeners;

public sealed class ListenerRulesTests
{
    [Theory]
    [InlineData("127.0.0.1 ::1", "127.0.0.1", "127.0.0.1 ::1")]
    [InlineData("127.0.0.1", "127.0.0.1 ::1", "127.0.0.1")]
    [InlineData("0.0.0.0", "0.0.0.0 ::", "0.0.0.0")]
    [InlineData("10.0.0.1", "0.0.0.0 ::", "10.0.0.1")]
    [InlineData("10.0.0.1 10.9.0.1", "10.0.0.1 127.0.0.1", "10.0.0.1 127.0.0.1")]
    [InlineData("10.0.0.1", "", "10.0.0.1")]
    [InlineData("0.0.0.0 ::", "127.0.0.1", "127.0.0.1")]
    [InlineData("0.0.0.0 ::", "0.0.0.0", "0.0.0.0")]
    [InlineData("0.0.0.0 ::", "10.0.0.1", "10.0.0.1")]
    [InlineData("127.0.0.1", "0.0.0.0", "0.0.0.0")]
    [InlineData("", "127.0.0.1", "127.0.0.1")]
    [InlineData("", "", "")]
    [InlineData(null, "127.0.0.1", "127.0.0.1")]
    [InlineData(null, "", "0.0.0.0")]
    public void AddressesOf_ImportedAndActiveServer_OpenNoMoreThanAsked(string? imported, string inGuest, string expected) =>
        Assert.Equal(Parse(expected), ListenerRules.AddressesOf(Parse(inGuest), imported is null ? null : Parse(imported)));

    [Theory]
    [InlineData("0.0.0.0:1", "10.0.0.1:1")]
    [InlineData("[fd00::1]:1", "10.0.0.1:1")]
    [InlineData("[::1]:1", "127.0.0.1:1")]
    public void TargetOf_Listener_IsLoopbackOnlyForLoopback(string listener, string expected) =>
        Assert.Equal(expected, ListenerRules.TargetOf(IPEndPoint.Parse(listener), IPAddress.Parse("10.0.0.1")).ToString());

    [Theory]
    [InlineData("[fd00::1]:1", "127.0.0.1 fd00::1", "10.0.0.1:1")]
    [InlineData("[::]:1", "127.0.0.1 ::", "10.0.0.1:1")]
    [InlineData("[::1]:1", "::1", "127.0.0.1:1")]
    [InlineData("172.17.0.1:1", "10.0.0.1 172.17.0.1", null)]
    [InlineData("[::]:1", "0.0.0.0 ::", null)]
    [InlineData("10.0.0.1:1", "", null)]
    public void FindMissingTarget_ServersAddresses_NamesTheOneThatItLacks(string listener, string inGuest, string? expected) =>
        Assert.Equal(
            expected,
            ListenerRules.FindMissingTarget(IPEndPoint.Parse(listener), IPAddress.Parse("10.0.0.1"), Parse(inGuest))?.ToString()
        );

    [Theory]
    [InlineData("127.0.0.1 ::1", false)]
    [InlineData("0.0.0.0 ::", false)]
    [InlineData("127.0.0.1 10.0.0.1", true)]
    public void HasNamedAddresses_ImportedAddresses_IsOnlyForAList(string imported, bool expected) =>
        Assert.Equal(
            expected,
            new ImportedServer([.. Parse(imported).Select(each => new IPEndPoint(each, 1))], false).HasNamedAddresses
        );

    [Theory]
    [InlineData(null, false, 0, "All")]
    [InlineData(null, true, 0, "None")]
    [InlineData(null, false, 128, "None")]
    [InlineData(false, false, 0, "Sockets")]
    [InlineData(true, false, 0, "None")]
    public void WhileHeld_Pause_KeepsOnlyQueuesThatAnAgentWillServe(bool? involvesHost, bool forwarded, int seconds, string scope)
    {
        Handover? handover = involvesHost is { } host ? new("id", new(1, 0), TimeSpan.Zero, host, HandoverStage.Held) : null;

        Assert.Equal(scope, ListenerRules.WhileHeld(handover, forwarded, TimeSpan.FromSeconds(seconds)).ToString());
    }

    [Theory]
    [InlineData("MainPID=7", true)]
    [InlineData("MainPID=7\nExecStop={ path=/usr/bin/pg_ctlcluster ; argv[]=x }", true)]
    [InlineData("MainPID=7\nExecStop={ path=/usr/bin/mysqladmin ; argv[]=x }", false)]
    [InlineData("MainPID=6", false)]
    public void StopsBySignal_Unit_IsTrueOnlyIfNoClientStopsTheServer(string shown, bool expected) =>
        Assert.Equal(expected, UnitStatus.Parse(shown).StopsBySignal(server: 7));

    private static IPAddress[] Parse(string list) =>
        [.. list.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];
}

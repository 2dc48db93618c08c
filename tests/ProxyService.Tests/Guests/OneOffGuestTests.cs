using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class OneOffGuestTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task OneOff_AcrossADaemonRestart_KeepsItsResultAndTheVersionsPlace()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = node.EchoRelease("1.0", Isolation.Namespace);
        string[] hook = ["/bin/sh", "-c", "/run/vm/vmproxy register tcp/7000 >/dev/null; echo run >> /tmp/runs; cat /tmp/runs"];
        GuestCommand command = GuestCommand.Run(hook, TimeSpan.FromSeconds(30)) with { Identity = new("migration", "a1") };
        await node.Guests.RunAsync(
            await node.Guests.BootAsync(spec with { IsOneOff = true }, Cancellation),
            command,
            Cancellation
        );

        await node.StopDaemonAsync();
        await node.StartDaemonAsync();

        Guest guest = Assert.Single(node.Guests.Guests, found => found.Spec.IsOneOff);
        Assert.Equal("run", (await node.Guests.RunAsync(guest, command, Cancellation)).Output.Trim());
        Assert.Empty(node.Ports.Owners);
        await Assert.ThrowsAsync<GuestException>(() => node.Guests.BootAsync(spec, Cancellation));
        await node.Guests.StopAsync(guest, TimeSpan.Zero, Cancellation);
        node.AssertNothingLeft(guest.Slot);
    }
}

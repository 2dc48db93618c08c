using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Etcd;

/// <summary>An operator stops a later version, replaces its files, and starts it.</summary>
public sealed class EtcdRestoreTests : IAsyncDisposable
{
    private readonly Application _application = new();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task Start_AfterEachKindOfRestore_ServesTheBackupOrRefuses()
    {
        Guest guest = await _application.StartAsync(Etcdctl.Release("1.0"), Etcdctl.Release("2.0"));
        await _application.Active.PutAsync("key", "saved");
        await _application.SwitchAsync("2.0");
        await guest.EtcdctlAsync("snapshot", "save", $"{guest.Release.State[0]}/snapshot");
        await guest.StopAsync();
        string state = guest.Node.StateFolder("2.0");
        string Change(string script) => Tool.Run("sh", "-ec", $"cd {state}; B={guest.Node.Folder}; {script}; chown -hR nobody .");
        Change("mv snapshot $B; tar cf $B/whole.tar .; tar cf $B/nested.tar --transform s,^,data/, member");
        string[] restores =
        [
            "rm -r member; tar xf $B/nested.tar",
            "rm -r *; tar xf $B/whole.tar",
            "rm -r *; tar xf $B/nested.tar",
            "rm -r *; etcdctl snapshot restore $B/snapshot --data-dir new; mv new/member .; rmdir new",
        ];

        foreach (string restore in restores)
        {
            Change(restore);
            await _application.StartAsync(guest);

            Assert.Equal((restore, "saved"), (restore, await guest.GetAsync("key")));
            Assert.True(File.Exists($"{state}/member/snap/db"), restore);
            await guest.PutAsync("key", "later");
            await guest.StopAsync();
        }

        foreach (
            (string restore, string id) in new[]
            {
                ("tar xf $B/nested.tar", "TwoDataDirectories"),
                ("rm -r member data; cp $B/snapshot .", "IgnoredData"),
            }
        )
        {
            Change(restore);
            CommandException error = await Assert.ThrowsAsync<CommandException>(() => _application.StartAsync(guest));
            Assert.Contains(error.Output.Findings, found => found.Id == id);
        }
    }
}

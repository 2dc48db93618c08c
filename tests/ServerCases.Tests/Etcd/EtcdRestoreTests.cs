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

    [Fact]
    public async Task Start_OnlyOneMembersFolderReplaced_RefusesToJoinTheOthers()
    {
        await using var cluster = new Application(nodes: 3);
        Guest guest = await cluster.StartAsync(
            Etcdctl.Release("1.0", members: cluster.Members),
            Etcdctl.Release("2.0", members: cluster.Members)
        );
        // A first version refuses anyway, because its peers are in the cluster that started without data.
        await cluster.SwitchAsync("2.0");
        await guest.EtcdctlAsync("snapshot", "save", $"{guest.Release.State[0]}/snapshot");
        await guest.StopAsync();
        string state = guest.Node.StateFolder("2.0");
        string members = string.Join(',', cluster.Members.Split(' ').Select(address => $"{address}=http://{address}:2380"));
        Tool.Run(
            "sh",
            "-ec",
            $"cd {state}; etcdctl snapshot restore snapshot --data-dir new --name 10.99.0.1 --initial-cluster {members} "
                + "--initial-advertise-peer-urls http://10.99.0.1:2380; mv member member.old; mv new/member .; chown -hR nobody ."
        );

        CommandException error = await Assert.ThrowsAsync<CommandException>(() => cluster.StartAsync(guest));

        Assert.Contains("lacks the data that was restored", error.Output.Text, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(state, "replaced-*"));
    }
}

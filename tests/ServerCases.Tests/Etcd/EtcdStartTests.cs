namespace VersionManager.ServerCases.Etcd;

/// <summary>A first start must not lose or ignore the data that the operator has supplied.</summary>
public sealed class EtcdStartTests(EtcdBackup backup) : IClassFixture<EtcdBackup>, IAsyncDisposable
{
    private readonly Application _application = new();

    [Theory]
    [InlineData("true", "IgnoredData", "ignore /run/release/backup")]
    [InlineData(
        "install -D backup $VM_STATE/data/member/snap/db",
        "IgnoredData",
        "ignore /var/lib/etcd-cluster/data/member/snap/db"
    )]
    [InlineData("mkdir /tmp/data; ln -s /tmp/data $VM_STATE/data", "OutsideStateFolders", "leads to /tmp/data")]
    public async Task Start_WithDataThatWouldBeLost_IsRefused(string script, string id, string text)
    {
        CommandException error = await Assert.ThrowsAsync<CommandException>(() => StartAfterAsync(script));

        Assert.Equal("start", error.What);
        Assert.Contains(error.Output.Findings, found => found.Id == id && found.Message.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Start_WithoutListenUrls_AdmitsOnlyLocalClients()
    {
        Guest guest = await _application.StartAsync(Etcdctl.Release("1.0"));

        string[] listeners = await guest.RunAsync(["sh", "-c", "ss -Hltn | awk '{ print $4 }' | sort"]);

        Assert.Equal(["127.0.0.1:2379", "127.0.0.1:2380"], listeners);
    }

    [Fact]
    public async Task Start_AfterTheScriptHasRestoredASnapshot_ServesIt()
    {
        await StartAfterAsync("etcdctl snapshot restore backup --data-dir $VM_STATE/data");

        Assert.Equal("value", await _application.Active.GetAsync("key"));
    }

    [Fact]
    public async Task Start_EtcdWritesItsFirstLogLate_WaitsForThat()
    {
        await StartAfterAsync(
            """
            mkdir /tmp/bin; ln -s /usr/bin/etcdctl /tmp/bin; export ETCD_BIN=/tmp/bin
            cat >/tmp/bin/etcd <<'END'
            #!/bin/bash
            [[ $* == *127.77.0.1* ]] || exec /usr/bin/etcd "$@"
            (
                until grep -qs peerURLs /tmp/data/member/wal/*.wal; do sleep 0.1; done
                # The fault: the log appears this much later.
                sleep 3
                kill -STOP $$ && cp -a /tmp/data/member $VM_STATE/late && kill -CONT $$ &&
                    touch /tmp/logged && mv -T $VM_STATE/{late,member}
            ) &
            exec /usr/bin/etcd "$@" --data-dir /tmp/data
            END
            chmod +x /tmp/bin/etcd
            """,
            hasSnapshot: false
        );

        Assert.True(File.Exists(_application.Active.PathOf("/tmp/logged")), "etcd was killed before it had a log.");
        await _application.Active.PutAsync("key", "value");
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    // The release runs the script before the recipe.
    private async Task StartAfterAsync(string script, bool hasSnapshot = true)
    {
        Guest guest = _application.Add(
            Etcdctl.Release("1.0") with
            {
                Start = ["bash", "-ec", $"{script}; exec recipe/start.sh"],
            }
        )[0];
        if (hasSnapshot)
        {
            string file = $"{guest.Node.Folder}/releases/1.0/backup";
            await File.WriteAllBytesAsync(file, backup.Snapshot, TestContext.Current.CancellationToken);
            File.SetUnixFileMode(file, (UnixFileMode)0b110_100_100);
        }
        await _application.StartAsync(guest);
    }
}

/// <summary>A snapshot with one key.</summary>
public sealed class EtcdBackup : IAsyncLifetime
{
    public byte[] Snapshot { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        await using var application = new Application();
        Guest guest = await application.StartAsync(Etcdctl.Release("1.0"));
        await guest.PutAsync("key", "value");
        await guest.EtcdctlAsync("snapshot", "save", "/tmp/backup");
        Snapshot = await File.ReadAllBytesAsync(guest.PathOf("/tmp/backup"));
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

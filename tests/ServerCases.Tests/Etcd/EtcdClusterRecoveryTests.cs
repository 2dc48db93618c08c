namespace VersionManager.ServerCases.Etcd;

/// <summary>A member dies in a copy, loses its log, or misses a cutover.</summary>
public sealed class EtcdClusterRecoveryTests(RecoveryStory story) : IClassFixture<RecoveryStory>
{
    [Fact]
    public void Abort_WithOnlySomeMembersRestored_ReturnsTheTargetToItsOwnData() =>
        Assert.Equal(["kept", "kept", "kept"], story["target after the abort"]);

    [Fact]
    public void Switch_AfterThatAbort_ReplacesTheTargetsData() => Assert.Equal(["", "", ""], story["target after the next copy"]);

    [Fact]
    public void Activate_OfTheOnlyRestoredMember_DoesNotReplaceItsData() =>
        Assert.Contains("Restore it on all members", story["activation after a restore"][0], StringComparison.Ordinal);

    [Fact]
    public void Activate_OfAMemberThatLostItsLog_GetsTheDataFromTheOthers() =>
        Assert.Equal(["yes", "yes", "yes"], story["data after the lost log"]);

    [Fact]
    public void Activate_OfAMemberThatLostItsLog_ReplacesItsEntry() =>
        Assert.Equal(["10.99.0.1", "10.99.0.2", "10.99.0.3"], story["members after the lost log"].Order());

    [Fact]
    public void Rejoin_OfAMemberThatMissedTheRollback_GetsTheWritesThatItMissed() =>
        Assert.Equal(["yes", "yes", "yes", "write", "write", "write"], story["data after the rejoin"]);
}

public sealed class RecoveryStory : ClusterStory
{
    protected override async Task PlayAsync()
    {
        await KillGuestInTheCopyAsync();
        await RestoreOneMemberAsync();
        await LoseLogAsync();
        await RollBackWithoutAMemberAsync();
    }

    private async Task KillGuestInTheCopyAsync()
    {
        await Application.SwitchAsync("2.0");
        await Members[0].PutAsync("stale", "kept");
        await Application.SwitchAsync("1.0");
        await Members[0].EtcdctlAsync("del", "stale");

        Guest[] copies = Application.GuestsOf("2.0");
        Cutover cutover = await Application.PauseAsync("2.0");
        await cutover.RunInAsync("migrate", "final", copies[..2]);
        await copies[2].KillAsync();
        cutover.Variables["VM_OUTCOME"] = "aborted";
        await cutover.RunAsync("activate");
        // While the newer guest is down, the older release's hooks run.
        await cutover.RunInAsync("resume", "resume", Members[2]);
        await cutover.RunInAsync("cleanup", "cleanup", Members[2]);
        await Application.StartAsync(copies[2]);
        await cutover.AbortAsync();

        await Application.SwitchWithoutCopyAsync("2.0");
        this["target after the abort"] = await GetAsync("stale");
        await Application.SwitchWithoutCopyAsync("1.0");
        await Application.SwitchAsync("2.0");
        this["target after the next copy"] = await GetAsync("stale");
    }

    private async Task RestoreOneMemberAsync()
    {
        const string Script = """
            cd $VM_STATE; mv backup /tmp; rm -r *
            etcdctl snapshot restore /tmp/backup --data-dir new --name c --initial-advertise-peer-urls http://10.99.0.3:2380 \
                --initial-cluster a=http://10.99.0.1:2380,b=http://10.99.0.2:2380,c=http://10.99.0.3:2380
            mv new/member .; rmdir new
            """;
        Guest guest = Members[2];
        await guest.EtcdctlAsync("snapshot", "save", $"{guest.Release.State[0]}/backup");
        await guest.StopAsync();
        await guest.StartEmptyAsync();
        await guest.RunAsync(["sh", "-ec", Script]);

        CommandException error = await Assert.ThrowsAsync<CommandException>(() => Application.StartAsync(guest));

        this["activation after a restore"] = [error.Output.LastLine];
    }

    private async Task LoseLogAsync()
    {
        await Members[0].PutAsync("kept", "yes");
        await Members[2].KillAsync();
        Directory.Delete($"{Members[2].Node.StateFolder("2.0")}/member", recursive: true);

        await StartAndJoinAsync(Members[2], "activate");

        this["data after the lost log"] = await GetAsync("kept");
        this["members after the lost log"] =
        [
            .. (await Members[0].EtcdctlAsync("member", "list")).Select(line => line.Split(", ")[2]),
        ];
    }

    private async Task RollBackWithoutAMemberAsync()
    {
        await Task.WhenAll(Application.GuestsOf("1.0")[2].KillAsync(), Members[2].KillAsync());
        // The member that is down may have been the leader.
        await Wait.UntilSlowAsync(async () => (await Members[0].TryEtcdctlAsync("put", "leader", "elected")).ExitCode == 0);
        Cutover cutover = Application.BeginCutover("1.0");
        cutover.Exclude("10.99.0.3");
        await cutover.SwitchAsync();
        await Members[0].PutAsync("missed", "write");

        await StartAndJoinAsync(Members[2], "rejoin");

        this["data after the rejoin"] = [.. await GetAsync("kept"), .. await GetAsync("missed")];
    }

    // Like the daemon, it repeats the hook: etcd changes its members only after they have been connected for some seconds.
    private async Task StartAndJoinAsync(Guest guest, string hook)
    {
        await guest.StartAsync();
        await guest.WaitUntilHealthyAsync();
        var variables = new Dictionary<string, string> { ["VM_PHASE"] = hook, ["VM_MEMBERS"] = Application.Members };
        Output last = new(1, "");
        await Wait.UntilSlowAsync(async () => (last = await guest.RunHookAsync(hook, variables)).ExitCode == 0, () => last.Text);
    }
}

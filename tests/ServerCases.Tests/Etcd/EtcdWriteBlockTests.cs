namespace VersionManager.ServerCases.Etcd;

/// <summary>Only the active version takes writes, also from commands inside the guests, which no fence stops.</summary>
public sealed class EtcdWriteBlockTests : IAsyncLifetime
{
    private readonly Application _application = new();

    public async ValueTask InitializeAsync() =>
        await _application.StartAsync(Etcdctl.Release("1.0", Etcdctl.Oldest), Etcdctl.Release("2.0"));

    [Fact]
    public async Task Write_FromTheStartToARestartOfTheStaleVersion_IsTakenOnlyByTheActiveOne()
    {
        (Guest older, Guest newer) = (_application["1.0"], _application["2.0"]);
        Assert.Empty(await newer.FindAcceptedWritesAsync());

        Cutover cutover = await _application.PauseAsync("2.0");
        await cutover.RunAsync("final", "verify");
        foreach (Guest guest in (Guest[])[older, newer])
            Assert.Matches("corrupt", (await guest.TryEtcdctlAsync("put", "lost", "write")).Failure());

        await cutover.CommitAsync();
        Assert.Empty(await older.FindAcceptedWritesAsync());
        await _application.StartAsync(older);
        Assert.Empty(await older.FindAcceptedWritesAsync());

        Assert.Empty(await newer.EtcdctlAsync("alarm", "list"));
        Assert.Equal("", await newer.GetAsync("lost"));
        Assert.Contains("2379: put lost write", await newer.FindAcceptedWritesAsync());
    }

    [Theory]
    [InlineData("2.0", "put early write", "tried to write")]
    [InlineData("2.0", "user add early:secret", "has changed users, passwords or roles")]
    [InlineData("1.0", "role add late", "Users or roles of version 1.0 changed")]
    public async Task Verify_AfterACommandInAGuest_AbortsAndReopensOnlyTheSource(string version, string command, string reason)
    {
        Cutover cutover = await _application.PauseAsync("2.0");
        await cutover.RunAsync("final");
        await _application[version].TryEtcdctlAsync(command.Split(' '));

        Assert.Matches(reason, (await cutover.TryRunAsync("verify"))[0].Failure());

        await cutover.AbortAsync();
        await cutover.Source.PutAsync("reopened", "yes");
        Assert.Empty(await cutover.Target.FindAcceptedWritesAsync());
    }

    [Fact]
    public async Task Resume_AfterACopyThatOutlastedTheAbort_LiftsItsAlarm()
    {
        Cutover cutover = await _application.PauseAsync("2.0");
        await cutover.RunAsync("activate", "final");
        cutover.Variables["VM_OUTCOME"] = "aborted";

        await cutover.RunAsync("resume");

        Assert.Equal(["OK"], await cutover.Source.EtcdctlAsync("put", "reopened", "yes"));
    }

    [Fact]
    public async Task Restore_IntoTheActiveVersion_IsRefused()
    {
        Guest guest = _application.Active;
        await guest.PutAsync("key", "value");

        foreach (string command in (string[])["restore", "load"])
        {
            string control = $"{guest.Release.State[0]}/control";
            await guest.RunAsync(["tee", $"{control}/requests"], $"reply {command} 10 1 1 1\n");
            string reply = guest.PathOf($"{control}/reply.failed");
            await Wait.UntilAsync(() => File.Exists(reply));
            Assert.Matches(
                "active and must not be overwritten",
                await File.ReadAllTextAsync(reply, TestContext.Current.CancellationToken)
            );
            File.Delete(reply);
        }

        Assert.Equal("value", await guest.GetAsync("key"));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();
}

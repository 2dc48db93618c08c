using System.Text;
using System.Text.RegularExpressions;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Etcd;

/// <summary>Only a copy that is equal on all three members gets clients, and leases outlast the pause.</summary>
public sealed class EtcdClusterComparisonTests(ComparisonStory story) : IClassFixture<ComparisonStory>
{
    [Fact]
    public void Verify_OfASourceWhoseMembersDiffer_Fails() =>
        Assert.Matches("members differ.*10.99.0.3, key 'diverged' has another value", story["diverged members"][1]);

    [Theory]
    [InlineData("2.0")]
    [InlineData("1.0")]
    public void Verify_OfOneDamagedValueInOneCopy_Fails(string target) =>
        Assert.Matches("copy differs from the source: key 'planted' has another value", story[$"damaged {target}"][2]);

    [Theory]
    [InlineData("2.0")]
    [InlineData("1.0")]
    public void Abort_ForADamagedCopy_LeavesTheSourceIntact(string target) =>
        Assert.Equal(["intact-value", "intact-value", "intact-value"], story[$"source of damaged {target}"]);

    [Fact]
    public void Verify_OfMembersThatRestoredDifferentRevisions_FailsOnBothSides() =>
        Assert.All(story["different revisions"], failure => Assert.Matches("the source", failure));

    [Fact]
    public void Abort_ForDifferentRevisions_KeepsTheLateWrite() => Assert.Equal(["write", "write", "write"], story["late write"]);

    [Theory]
    [InlineData("abort")]
    [InlineData("commit")]
    public void Lease_ThatIsShorterThanThePause_OutlastsIt(string outcome) =>
        Assert.Equal(["alive", "alive", "alive"], story[$"lease at the {outcome}"]);

    [Theory]
    [InlineData("abort")]
    [InlineData("commit")]
    public void Lease_AfterThePause_Expires(string outcome) => Assert.Equal(["", "", ""], story[$"lease after the {outcome}"]);

    [Theory]
    [InlineData("2.0")]
    [InlineData("1.0")]
    public void Verify_OfAnEqualCopy_ComparesEveryMemberFully(string target) =>
        Assert.Equal(
            Enumerable.Repeat("keys and their history by HashKV; leases, users and roles: 1", 3),
            story[$"comparison of {target}"]
        );
}

public sealed class ComparisonStory : ClusterStory
{
    private const int LeaseSeconds = 6;

    protected override async Task PlayAsync()
    {
        await Members[0].PutAsync("planted", "intact-value");
        await AbortForDivergedMembersAsync();
        await AbortForDamageAsync("2.0");
        await AbortForDifferentRevisionsAsync();

        Cutover forward = await PauseWithLeaseAsync();
        await OutlastLeaseAsync();
        await forward.RunAsync("final");
        this["comparison of 2.0"] = await DescribeComparisonAsync(forward);
        Application.ActiveVersion = "2.0";
        await EndPauseAsync(forward, "commit", forward.CommitAsync);

        await AbortForDamageAsync("1.0");
        Cutover back = await Application.PauseAsync("1.0");
        await back.RunAsync("final");
        this["comparison of 1.0"] = await DescribeComparisonAsync(back);
    }

    // Lets more time pass than the lease has, as a long copy does.
    private static Task OutlastLeaseAsync() => Task.Delay(TimeSpan.FromSeconds(LeaseSeconds + 2));

    private static async Task<string[]> FindFailuresAsync(Cutover cutover) =>
        [.. (await cutover.TryRunAsync("verify")).Select(output => output.Failure())];

    private static async Task<string[]> DescribeComparisonAsync(Cutover cutover) =>
        [
            .. from output in await cutover.TryRunAsync("verify")
            let report = output.Require("verify").Verification!
            let skippedMembers = report.NotCompared.Where(text => text.Contains("member", StringComparison.Ordinal))
            select $"{report.Method}: {report.Coverage}{string.Concat([.. report.Differences, .. skippedMembers])}",
        ];

    // Overwrites text in a running member's database, as a faulty disk might.
    private static async Task DamageAsync(Guest guest, string text, string replacement)
    {
        string path = $"{guest.Node.StateFolder(guest.Version)}/member/snap/db";
        bool hasWritten = false;
        // A commit moves the page, so this repeats until no intact text is left. Unlike .NET, cp and dd ignore etcd's lock.
        await Wait.UntilSlowAsync(async () =>
        {
            await guest.RunAsync(["cp", $"{guest.Release.State[0]}/member/snap/db", "/tmp/db"]);
            MatchCollection matches = Regex.Matches(await File.ReadAllTextAsync(guest.PathOf("/tmp/db"), Encoding.Latin1), text);
            foreach (Match match in matches)
                Tool.Run("dd", [$"of={path}", "bs=1", $"seek={match.Index}", "conv=notrunc", "status=none"], replacement);
            hasWritten |= matches.Count > 0;
            return hasWritten && matches.Count == 0;
        });
    }

    // The recipe renews leases only from its pause hook. Until then their owners do, however long the check takes.
    private async Task<Cutover> PauseWithLeaseAsync()
    {
        Cutover cutover = Application.BeginCutover("2.0");
        await using (await Members[0].PutLeasedAsync(LeaseSeconds))
            await cutover.RunAsync("check", "precopy", "pause");
        await cutover.RunAsync("deactivate");
        return cutover;
    }

    private async Task AbortForDivergedMembersAsync()
    {
        await Members[0].PutAsync("diverged", "shared-value");
        await DamageAsync(Members[2], "shared-value", "unique-value");
        Cutover cutover = await Application.PauseAsync("2.0");
        await cutover.RunAsync("final");
        this["diverged members"] = await FindFailuresAsync(cutover);
        await DamageAsync(Members[2], "unique-value", "shared-value");
        await cutover.AbortAsync();
    }

    private async Task AbortForDamageAsync(string target)
    {
        Cutover cutover = await Application.PauseAsync(target);
        await cutover.RunAsync("final");
        await DamageAsync(Application.GuestsOf(target)[2], "intact-value", "broken-value");
        this[$"damaged {target}"] = await FindFailuresAsync(cutover);
        await cutover.AbortAsync();
        this[$"source of damaged {target}"] = await GetAsync("planted");
    }

    private async Task AbortForDifferentRevisionsAsync()
    {
        Guest[] copies = Application.GuestsOf("2.0");
        Cutover cutover = await PauseWithLeaseAsync();
        Task expiry = OutlastLeaseAsync();
        await cutover.RunInAsync("migrate", "final", copies[..2]);
        await Members[2].EtcdctlAsync("alarm", "disarm");
        await Members[2].PutAsync("late", "write");
        await cutover.RunInAsync("migrate", "final", copies[2]);
        // The second member would wait minutes for the third one's keys. The daemon kills its hook when another one fails.
        var variables = new Dictionary<string, string>(cutover.Variables) { ["VM_PHASE"] = "verify" };
        Output[] outputs = await Task.WhenAll(
            copies[0].RunHookAsync("verify", variables),
            copies[2].RunHookAsync("verify", variables)
        );
        this["different revisions"] = [.. outputs.Select(output => output.Failure())];
        await expiry;
        await EndPauseAsync(cutover, "abort", cutover.AbortAsync);
        this["late write"] = await GetAsync("late");
    }

    private async Task EndPauseAsync(Cutover cutover, string outcome, Func<Task> finish)
    {
        // The recipe renews leases until the resume hook.
        await cutover.RunAsync("activate");
        this[$"lease at the {outcome}"] = await GetAsync("leased");
        await finish();
        await Members[0].WaitForExpiryAsync();
        this[$"lease after the {outcome}"] = await GetAsync("leased");
    }
}

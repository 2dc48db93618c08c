using VersionManager.Recipes.Postgresql.Copying;

namespace VersionManager.Recipes.Tests;

public sealed class ApplyFailureTests
{
    [Theory]
    [InlineData(7, 8, "", "public.t", "boom", false, "Rejected", "cannot apply public.t in database shop: boom")]
    [InlineData(0, 0, "", "public.t", "boom", true, "Permanent", "cannot apply public.t in database shop: boom")]
    [InlineData(7, 7, "9", "", "", false, "Suspected", "cannot apply public.held in database shop while its process 9")]
    [InlineData(7, 8, "", "public.t", "", false, "Suspected", "cannot apply public.t in database shop: its worker")]
    [InlineData(0, 0, "", "", "", false, "Suspected", "cannot apply the changes of database shop: its worker")]
    [InlineData(7, 7, "", "", "", false, "Busy", "is still applying public.held in database shop")]
    public void Decide_WorkerWithoutProgress_NamesTheObject(
        int firstPid,
        int lastPid,
        string blockers,
        string table,
        string error,
        bool isPermanent,
        string kind,
        string reason
    )
    {
        var last = new ApplyFailure.Worker("slot", "0/1", lastPid, false, blockers, lastPid == 0 ? "" : "public.held");

        ApplyFailure failure = ApplyFailure.Decide(last with { Pid = firstPid }, last, new(table, error, isPermanent), "shop");

        Assert.Equal(kind, failure.Kind.ToString());
        Assert.StartsWith(reason, failure.Reason, StringComparison.Ordinal);
    }
}

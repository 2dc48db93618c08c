using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Dumps;

namespace VersionManager.Recipes.Tests;

public sealed class RoleCodeTests
{
    private const long Large = 17 << 20;

    private static readonly RoleCode Indexed = new("app", CodeKind.Index, 7, "t", Large, false, true, true, true, "shop");

    [Theory]
    [InlineData("Check", 15, 18)]
    [InlineData("Check", 18, 15)]
    [InlineData("Index", 15, 18)]
    [InlineData("Type", 18, 16)]
    public void Findings_CodeThatTheCopyAvoids_NeedsNoConsent(string kind, int from, int to)
    {
        RoleCodeDecision decision = Decide(Facts(from, to, Indexed with { Kind = Enum.Parse<CodeKind>(kind) }));

        Assert.Empty(decision.Findings());
        Assert.Empty(decision.Avoided("shop"));
    }

    [Fact]
    public void Avoided_SmallTableForAnOldServer_IsLeftToThePause()
    {
        RoleCodeDecision decision = Decide(Facts(18, 15, Indexed with { Bytes = 8192 }));

        Assert.Equal([7], decision.Avoided("shop"));
        Assert.Empty(decision.Findings());
    }

    [Theory]
    [InlineData("replication")]
    [InlineData("the copy of rows")]
    [InlineData("the restore of definitions")]
    public void Findings_NoSafeCopy_RefusesUntilThatRoleIsAccepted(string step)
    {
        RoleCode code = Indexed with { OwnerCanLoad = step != "the copy of rows", RunsInDefinition = step.Contains("restore") };

        Finding finding = Assert.Single(Decide(Facts(18, step == "replication" ? 15 : 16, code)).Findings());

        Assert.Contains($"as a superuser in {step} (", finding.Message);
        Assert.True(Consent.Parse("CodeRunsAsSuperuser:other").Refuses(finding));
        Assert.False(Consent.Parse("CodeRunsAsSuperuser:app").Refuses(finding));
    }

    [Theory]
    [InlineData(15, Large, "", true)]
    [InlineData(15, Large, "CodeRunsAsSuperuser:app", false)]
    [InlineData(15, 8192, "", false)]
    [InlineData(16, Large, "", false)]
    public void Findings_UpgradeWhoseRollbackWillBeRefused_SaysSo(int from, long bytes, string accepted, bool warns)
    {
        CopyFacts facts = Facts(from, 18, Indexed with { Bytes = bytes }) with { Consent = Consent.Parse(accepted) };

        IEnumerable<Finding> findings = new CopyDecision(facts, CopyMethod.Physical).Findings();

        Assert.Equal(warns, findings.Any(finding => finding.Id == RoleCodeDecision.RollbackRunsCode.Id));
    }

    [Fact]
    public void Findings_RebuildOfAnOldFollower_CountsChecks() =>
        Assert.Single(Decide(Facts(18, 15, Indexed with { Kind = CodeKind.Check }) with { IsRebuild = true }).Findings());

    [Theory]
    [InlineData(15, true, "", true)]
    [InlineData(15, true, "CodeRunsAsSuperuser:app", false)]
    [InlineData(16, true, "", false)]
    [InlineData(16, false, "", true)]
    public void ReverseObstacle_FollowerWouldRunTheCode_LeavesItOut(int from, bool ownerCanApply, string accepted, bool isLeftOut)
    {
        CopyFacts facts = Facts(from, 18, Indexed with { Kind = CodeKind.Check, OwnerCanApply = ownerCanApply });

        Assert.Equal(isLeftOut, Decide(facts with { Consent = Consent.Parse(accepted) }).ReverseObstacle() is not null);
    }

    private static CopyFacts Facts(int from, int to, RoleCode code) =>
        new(from * 10000, to * 10000, from < to, []) { Code = [code] };

    private static RoleCodeDecision Decide(CopyFacts facts) => new(facts, CopyMethod.Logical);
}

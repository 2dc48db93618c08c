using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests;

public sealed class CutoverDriverTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vmrecipe-").FullName;
    private readonly Steps _steps = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("check precopy final", "decide|precopy Physical|final Physical")]
    [InlineData("precopy final", "decide|precopy Physical|final Physical")]
    [InlineData("dry-run checked precopy", "decide|precopy Physical")]
    [InlineData("dry-run check", "decide|decide")]
    [InlineData("dry-run precopy", "decide|decide|precopy Physical")]
    [InlineData("checked", "decide")]
    [InlineData("precopy dry-run final", "decide|precopy Physical|decide|final Physical")]
    [InlineData("check precopy check precopy", "decide|precopy Physical|decide Physical|precopy Physical")]
    [InlineData("precopy dry-run checked", "decide|precopy Physical|decide|decide Physical")]
    [InlineData("cleanup follow", "cleanup|follow")]
    [InlineData("rebuild", "decide|rebuild Logical|follow")]
    public void Phases_OnAnyPath_CopyOnlyAfterADecision(string phases, string calls)
    {
        Run(phases);

        Assert.Equal(calls, _steps.Calls);
    }

    [Fact]
    public void Precopy_AfterASetback_ChecksAndKeepsTheNextMethod()
    {
        _steps.Failing = [CopyMethod.Physical];

        Run("check precopy final");

        Assert.Equal("decide|precopy Physical|decide|precopy Logical t|final Logical", _steps.Calls);
    }

    [Fact]
    public void Precopy_WhoseNextMethodIsRefused_CopiesNothingMore()
    {
        Run("check");
        (_steps.Failing, _steps.Findings) = ([CopyMethod.Physical], [Rule.Refusal("No space.", id: "Full").Of()]);

        Assert.Equal("No space. [Full]", Assert.Throws<HookException>(() => Run("precopy")).Message);
        Assert.Equal("decide|precopy Physical|decide", _steps.Calls);
    }

    [Fact]
    public void Precopy_WithNoMethodLeft_FailsWithTheReason()
    {
        _steps.Failing = [CopyMethod.Physical, CopyMethod.Logical];

        Assert.Equal("Logical failed.", Assert.Throws<HookException>(() => Run("precopy")).Message);
    }

    [Fact]
    public void Precopy_Repeated_NeverReplacesTheFinishedCopy()
    {
        Run("check precopy");
        _steps.Failing = [CopyMethod.Physical];

        Assert.Throws<SetbackException>(() => Run("check precopy"));
    }

    [Fact]
    public void Check_ThatRefuses_VoidsThePlanOfAnEarlierOne()
    {
        Run("dry-run");
        _steps.Findings = [Rule.Refusal("No space.", id: "Full").Of()];

        Assert.Throws<HookException>(() => Run("dry-run"));
        Assert.Throws<HookException>(() => Run("checked"));
    }

    [Fact]
    public void Check_PrintsWarningsAndThenOneLineForEachFact()
    {
        _steps.Findings =
        [
            Finding.Fact(PlanTopic.Rollback, "version 1.0\nfollows"),
            Finding.Note("Copies 2 databases."),
            Rule.Warning(Harm.None, "Slow.", id: "CopyIsLogical").Of(),
        ];

        Assert.Equal(
            "warning: Slow. [CopyIsLogical]|plan: copy Copies 2 databases.|plan: rollback Version 1.0 follows.|"
                + "Copies 2 databases. Version 1.0 follows.|",
            Run("check")
        );
    }

    private string Run(string phases)
    {
        using var output = new StringWriter { NewLine = "|" };
        foreach (string step in phases.Split(' '))
        {
            string phase = step switch
            {
                "dry-run" or "checked" => "check",
                "rebuild" => "follow",
                _ => step,
            };
            Dictionary<string, string> variables = new()
            {
                ["VM_PHASE"] = phase,
                ["VM_MIGRATE_FROM"] = "1.0",
                ["VM_MIGRATE_TO"] = "2.0",
                ["VM_CUTOVER_ID"] = step == "dry-run" ? "0a" : "0b",
                ["VM_CHECKED"] = step == "checked" ? "1" : "",
                ["VM_REBUILD"] = step == "rebuild" ? "1" : "",
            };
            new CutoverDriver(_ => [_steps], _folder).Run(new(variables, output), phase is "precopy" or "final" ? "copy" : phase);
        }
        return $"{output}";
    }

    private sealed class Steps : ICutoverSteps
    {
        private readonly List<string> _calls = [];

        public string Calls => string.Join('|', _calls.Select(call => call.Trim()));

        public CopyMethod[] Failing { get; set; } = [];

        public Finding[] Findings { get; set; } = [];

        public Decision Decide(CopyHistory history)
        {
            _calls.Add($"decide {history.Copied}");
            return new(history.Setbacks is [] ? CopyMethod.Physical : CopyMethod.Logical, Findings);
        }

        public void Precopy(CutoverPlan plan)
        {
            _calls.Add($"precopy {plan.Method} {string.Concat(plan.History.Differences())}");
            if (Failing.Contains(plan.Method))
                throw new SetbackException($"{plan.Method} failed.", "t");
        }

        public void FinalCopy(CutoverPlan plan) => _calls.Add($"final {plan.Method}");

        public void CleanUp() => _calls.Add("cleanup");

        public void Follow() => _calls.Add("follow");

        public void RebuildFollower(CutoverPlan plan) => _calls.Add($"rebuild {plan.Method}");
    }
}

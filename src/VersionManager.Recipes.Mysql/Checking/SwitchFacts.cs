using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>Whether a switch would be accepted now, and be quick. Both the check and the follow hook's report use it.</summary>
/// <param name="Findings">All but those of a full copy.</param>
/// <param name="ReasonToCopy">Why replication is not enough, or null.</param>
/// <param name="Delay">What a rollback by replication must wait for, or null.</param>
internal sealed record SwitchFacts(List<Finding> Findings, string? ReasonToCopy = null, string? Delay = null)
{
    public static readonly Rule RollbackWaits = Rule.Fact(PlanTopic.Copy, "The rollback is not quick yet: {reason}.");
    public static readonly Rule TargetFrozen = Rule.Refusal(
        "Version {version} has not responded for {seconds} s.",
        "If it stays frozen, restart it."
    );
    public static readonly Rule TargetRecipeTooOld = Rule.Refusal(
        "Version {version} has a recipe from before VersionManager 0.6.0, which this one cannot switch to.",
        "To go back, load a dump into a new application with that server."
    );

    private const int CatchUpSeconds = 3;

    /// <summary>Why a rollback is not ready, or null.</summary>
    public string? Obstacle =>
        Findings.Texts(Severity.Refusal) is [_, ..] refusals ? $"but a rollback would be refused: {string.Join(' ', refusals)}"
        : ReasonToCopy is null ? Delay
        : $"but a rollback would copy everything: {ReasonToCopy}";

    public Finding[] Check() => [.. Findings, .. RollbackWaits.When(Delay is not null, Delay?.TrimEnd('.'))];

    /// <summary>Older managers neither continue the binary log's numbers nor keep their data until a copy is verified.</summary>
    public static Finding[] CheckRecipe(string version, StateFolder target) =>
        TargetRecipeTooOld.When(target.HasOldRecipe, version);

    /// <summary>This precedes all other questions to the older version, which would wait.</summary>
    public static Finding[] CheckResponse(string version, bool isFrozen) =>
        TargetFrozen.When(isFrozen, version, Server.FrozenSeconds);

    /// <summary>What the older version must do before it can take the clients, or null.</summary>
    public static string? FindDelay(ServerPair servers)
    {
        if (Channel.ToOtherVersion(servers.Target).Problem is string problem)
            return problem;
        if (!servers.Target.Reaches(servers.Source.Executed, CatchUpSeconds))
            return $"more than {CatchUpSeconds} s of writes to apply";
        return Ledger.Load(servers).DescribeRest(DateTimeOffset.UtcNow);
    }
}

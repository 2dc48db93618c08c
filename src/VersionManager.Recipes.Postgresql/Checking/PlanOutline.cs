using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Checking;

/// <summary>The lines of a plan that do not depend on the data.</summary>
internal static class PlanOutline
{
    public static Finding[] OfRehearsal() =>
        [Finding.Fact(PlanTopic.Pause, "a rehearsal has no pause"), Finding.Fact(PlanTopic.Clients, "nobody is disconnected")];

    public static IEnumerable<Finding> OfSwitch(SwitchRequest request, CopyMethod method, bool hasPooler)
    {
        yield return Finding.Fact(PlanTopic.Pause, "the pause copies the last writes and sequences, and compares both servers");
        yield return Finding.Fact(PlanTopic.Clients, "direct clients are disconnected, and their open transactions roll back");
        if (hasPooler)
            yield return Finding.Fact(PlanTopic.Clients, "clients of PgBouncer wait, and keep their connections");
        if (!request.IsForward)
            yield return Finding.Fact(
                PlanTopic.Rollback,
                $"version {request.From} will not follow, so switching to it again copies everything"
            );
        else if (method == CopyMethod.Standby)
            yield return Finding.Fact(PlanTopic.Rollback, $"the standbys of version {request.From} stay with their primary");
    }
}

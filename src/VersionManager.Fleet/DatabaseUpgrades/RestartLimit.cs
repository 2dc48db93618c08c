using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Events;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Holds a database's restarts to the pause limit of its replication.</summary>
internal static class RestartLimit
{
    /// <summary>Returns the goal, with its limit if the switch is a restart on a copy.</summary>
    /// <exception cref="NodeException">An expected pause is above the limit.</exception>
    public static UpgradeGoal Apply(UpgradeGoal goal, UpgradeHost host)
    {
        if (host.Plan is not { Service.Database: { } restart } plan)
        {
            RequireShortHandover(goal, host, host.Plan?.Release, "nothing was changed.");
            return goal;
        }
        TimeSpan limit = LimitOf(goal, restart.Recipe);
        if (plan.Release is { Changes: [var method, ..] } && restart.PauseSeconds > limit.TotalSeconds)
            throw host.Refuse($"nothing was changed. {method} {Explain(restart.PauseSeconds, limit)}");
        return goal with { MaxPause = limit };
    }

    /// <exception cref="NodeException">The restart in an import or export is expected to take longer than the limit.</exception>
    public static void RequireShortHandover(UpgradeGoal goal, UpgradeHost host, HostPlan? handover, string state)
    {
        if (handover?.RestartSeconds is not int seconds)
            return;
        TimeSpan limit = LimitOf(goal, host.Plan!.Recipe);
        if (seconds > limit.TotalSeconds)
            throw host.Refuse(
                $"{state} The server's restart is slow, because {handover.RestartReason}. {Explain(seconds, limit)}"
            );
    }

    /// <summary>Leaves a margin, because a switch that reaches the limit is undone.</summary>
    public static string Advise(double seconds) =>
        $"Allow it with -MaxPause {RestartPlan.AdvisedSeconds(TimeSpan.FromSeconds(seconds))}s.";

    private static TimeSpan LimitOf(UpgradeGoal goal, string recipe)
    {
        if (goal.MaxPause is TimeSpan given)
            return given;
        long? usual = RecipeCatalog.BuiltIn.Load(recipe).Defaults.Migration?.MaxPauseMilliseconds;
        return TimeSpan.FromMilliseconds(usual ?? ReleaseMigration.DefaultMaxPauseMilliseconds);
    }

    private static string Explain(double seconds, TimeSpan limit) =>
        $"Its expected pause of {seconds} s is above the limit of {Figures.Milliseconds(limit.TotalMilliseconds)}. "
        + Advise(seconds);
}

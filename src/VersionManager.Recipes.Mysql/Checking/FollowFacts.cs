using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>What will keep the old version from being ready for a rollback after an upgrade.</summary>
/// <param name="Space">The new version's disk after the copy.</param>
/// <param name="NewPlugins">Those that only the new version loads.</param>
/// <param name="AlwaysCopies">Whether MYSQL_FULL_COPY is set.</param>
internal sealed record FollowFacts(FollowerSpace Space, List<string> NewPlugins, bool AlwaysCopies)
{
    public static readonly Rule NoQuickRollback = Rule.Warning(Harm.None, "There will be no quick rollback, because {reason}.");
    public static readonly Rule NoRollback = Rule.Warning(
        Harm.Loss,
        "The way back will be refused, because the old version has a recipe from before VersionManager 0.6.0.",
        "To keep it open, first switch to a release with the same server and the current recipe."
    );

    public bool OlderHasOldRecipe { get; init; }

    public static FollowFacts Observe(ServerPair servers, long copiedBytes)
    {
        FollowerSpace data = FollowerSpace.SharedWithFollower(servers.Hook, servers.TargetState.Data);
        FollowerSpace[] disks =
        [
            data with
            {
                Free = Math.Max(0, data.Free - copiedBytes),
            },
            FollowerSpace.SharedWithFollower(servers.Hook, servers.Hook.Require("VM_STATE").Split(':')),
        ];
        return new(
            disks.FirstOrDefault(disk => disk.IsExhausted),
            [.. servers.Target.Column(VersionFacts.AddedPlugins).Except(servers.Source.Column(VersionFacts.Plugins))],
            Options.FullCopy.Text(servers.Hook) == "yes"
        )
        {
            OlderHasOldRecipe = servers.SourceState.HasOldRecipe,
        };
    }

    public Finding[] Check() =>
        [
            .. NoRollback.When(OlderHasOldRecipe),
            .. NoQuickRollback.When(Space.IsExhausted, Space.Forecast),
            .. NoQuickRollback.When(NewPlugins is not [], $"the old version lacks the plugins {Names.List(NewPlugins)}"),
            .. NoQuickRollback.When(AlwaysCopies, "MYSQL_FULL_COPY is set"),
        ];
}

using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>What the recipe finds only by trying: a step has failed or was left out.</summary>
internal static class Setbacks
{
    public static readonly Rule RoleRejected = Rule.Refusal("Version {version} rejects a role's definition: {error}");
    public static readonly Rule DefinitionRejected = Rule.Refusal(
        "Version {version} rejects a definition in database {name}: {error}.",
        "Change or drop it in the source, and try again."
    );
    public static readonly Rule TrialSkipped = Rule.Fact(
        PlanTopic.Copy,
        "Version {version} holds an unfinished copy, so the check has not tried the definitions there."
    );
    public static readonly Rule TrialTimedOut = Rule.Warning(
        Harm.None,
        "The check has run out of time, or met DDL, before it had tried every definition in database {name}.",
        "The copy will try them."
    );
    public static readonly Rule PgUpgradeFailed = Rule.Warning(
        Harm.None,
        "The copy starts again as a dump and restore, because pg_upgrade failed: {error}"
    );
    public static readonly Rule ReverseReplicationCannotStart = Rule.Warning(
        Harm.None,
        "A rollback will copy everything, because reverse replication cannot start: {error}"
    );
    public static readonly Rule ReverseReplicationFailed = Rule.Warning(
        Harm.None,
        "The rollback copies everything, because reverse replication failed.",
        "{error}"
    );
    public static readonly Rule ArchiveIncomplete = Rule.Warning(
        Harm.None,
        "The archive may lack the last writes of version {version}.",
        "{error}"
    );
    public static readonly Rule DropDatabaseBlocked = Rule.Warning(
        Harm.None,
        "DROP DATABASE fails for now, because of reverse replication: {error}"
    );
    public static readonly Rule UnusedScopeRemains = Rule.Warning(
        Harm.None,
        "The unused scope {name} stays in Patroni's configuration store: {error}"
    );
    public static readonly Rule BackgroundTaskFailed = Rule.Warning(Harm.None, "A background task failed: {error}");
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>A logical slot, and the WAL positions of both servers. A standby's are not read.</summary>
internal sealed record ConsumerFacts(ConsumerSlot Slot, decimal SourcePosition, decimal TargetPosition)
{
    public bool IsOnStandby { get; init; }
    public bool IsManagedByPatroni { get; init; }

    /// <summary>The logged tables of its database that the pause copies.</summary>
    public string Unstreamed { get; init; } = "";

    /// <summary>Why the target could not create such a slot.</summary>
    public string? PluginError { get; init; }

    /// <summary>Whether the target has a prepared transaction, for whose end a new slot would wait.</summary>
    public bool IsBlocked { get; init; }
}

/// <summary>Decides whether the consumer of a logical slot can go on after the switch, and under which name.</summary>
internal static class ConsumerDecision
{
    private const string Accept = "name the slot in POSTGRES_ACCEPT_CHANGES";

    public static readonly Rule SlotNotCarried = Rule.Refusal(
        "replication slot {name} is temporary, two-phase or on a standby, and would lose its position",
        "(drop it)"
    );
    public static readonly Rule SlotAhead = Rule.Refusal(
        "replication slot {name} has a position of another server, and skips changes",
        "(drop it)"
    );
    public static readonly Rule SlotDroppedByPatroni = Rule.Refusal(
        "replication slot {name} could be dropped by the target's Patroni",
        "(add {plugin: {plugin}} to ignore_slots)"
    );
    public static readonly Rule SlotNeedsReset = Rule.Refusal(
        "replication slot {name} continues as {other}, because the target's WAL positions are not higher",
        "(name {other} in POSTGRES_ACCEPT_CHANGES, and afterwards restart the consumer on it without a stored position)"
    );
    public static readonly Rule SlotIdle = Rule.Refusal(
        "replication slot {name} has no consumer",
        $"(start that, or drop the slot; if the consumer polls, {Accept})"
    );
    public static readonly Rule SlotRepeats = Rule.Refusal(
        "replication slot {name} repeats unconfirmed transactions, which a subscription would apply twice",
        $"(for another consumer, {Accept})"
    );
    public static readonly Rule SlotMissesTables = Rule.Refusal(
        "replication slot {name} would miss changes of {tables}, which the pause copies",
        $"(add a primary key, or {Accept})"
    );
    public static readonly Rule SlotPluginFails = Rule.Refusal(
        "replication slot {name} cannot be created on the target: {error}",
        "(install {plugin} there, and list it in output_plugin_libraries if the target has that setting)"
    );
    public static readonly Rule SlotBlocked = Rule.Refusal(
        "replication slot {name} cannot be created while the target has a prepared transaction",
        "(find it in pg_prepared_xacts there, and commit it or roll it back)"
    );
    public static readonly Rule SlotSeesRehearsal = Rule.Refusal(
        "replication slot {name} would get the recipe's tables through a publication of all tables, which stops a subscription",
        SlotRepeats.Remedy
    );
    public static readonly Rule SlotRenamed = Rule.Warning(
        Harm.None,
        "Replication slot {name} continues as {other}.",
        "Restart its consumer on that slot, without a stored position."
    );
    public static readonly Rule SlotContinues = Rule.Warning(
        Harm.None,
        "Replication slot {name} continues at its confirmed position.",
        "Unconfirmed transactions arrive again, with other LSNs and without logical messages. The consumer must not filter by "
            + "origin, or it misses them. It also sees the schema vmproxy_cutover. A rollback is refused until "
            + "POSTGRES_ACCEPT_CHANGES has the slot's name with the suffix _reset."
    );

    /// <summary>
    /// A consumer that remembers a position beyond the target's would skip changes silently, so it must not find its slot.
    /// </summary>
    public static string NameOnTarget(ConsumerFacts facts) =>
        facts.TargetPosition - facts.SourcePosition > 1L << 30
            ? facts.Slot.Name
            : $"{facts.Slot.Name[..Math.Min(57, facts.Slot.Name.Length)]}_reset";

    public static Finding[] Findings(SwitchRequest request, ConsumerFacts facts)
    {
        (ConsumerSlot slot, string name) = (facts.Slot, NameOnTarget(facts));
        Finding[] refusals =
        [
            .. Obstacle(request, facts),
            .. SlotBlocked.When(facts.IsBlocked, slot.Name),
            .. SlotPluginFails.When(facts.PluginError is not null, slot.Name, facts.PluginError, slot.Plugin),
        ];
        return refusals is [] ? [name == slot.Name ? SlotContinues.Of(name) : SlotRenamed.Of(slot.Name, name)] : refusals;
    }

    public static Finding[] Obstacle(SwitchRequest request, ConsumerFacts facts)
    {
        (ConsumerSlot slot, string name) = (facts.Slot, NameOnTarget(facts));
        return facts.IsOnStandby || slot.IsTemporary || slot.IsTwoPhase ? [SlotNotCarried.Of(slot.Name)]
            : slot.Confirmed > facts.SourcePosition ? [SlotAhead.Of(slot.Name)]
            : facts.IsManagedByPatroni ? [SlotDroppedByPatroni.Of(slot.Name, slot.Plugin)]
            : name != slot.Name && !request.Accepts(name) ? [SlotNeedsReset.Of(slot.Name, name)]
            : request.Accepts(slot.Name) ? []
            : !slot.IsActive ? [SlotIdle.Of(slot.Name)]
            : slot.Plugin == "pgoutput" ? [SlotRepeats.Of(slot.Name)]
            : SlotMissesTables.When(facts.Unstreamed != "", slot.Name, facts.Unstreamed);
    }

    public static Finding[] Rehearsal(SwitchRequest request, ConsumerSlot slot, bool publishesAllTables) =>
        SlotSeesRehearsal.When(publishesAllTables && slot.Plugin == "pgoutput" && !request.Accepts(slot.Name), slot.Name);
}

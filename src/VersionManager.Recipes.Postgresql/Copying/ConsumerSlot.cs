using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>A logical slot that is not the recipe's. Its confirmed position is in bytes.</summary>
internal sealed record ConsumerSlot(string Name, string Plugin, long Database, decimal Confirmed)
{
    public bool IsActive { get; init; }
    public bool IsTemporary { get; init; }
    public bool IsTwoPhase { get; init; }
    public bool FailsOver { get; init; }

    /// <summary>Whether it is a standby's copy of a slot of the primary.</summary>
    public bool IsSynced { get; init; }

    public string Identity => $"{Name} ({Plugin}, database {Database})";

    public static List<ConsumerSlot> Read(Session session) =>
        session.Query(
            """
            SELECT slot_name::text, plugin::text, datoid::bigint, coalesce(confirmed_flush_lsn - '0/0', 0), active, temporary,
                to_jsonb(s) ->> 'two_phase' = 'true' IS TRUE, to_jsonb(s) ->> 'failover' = 'true' IS TRUE,
                to_jsonb(s) ->> 'synced' = 'true' IS TRUE AND pg_is_in_recovery()
            FROM pg_replication_slots s WHERE slot_type = 'logical' AND slot_name !~ '^vmproxy_cutover_'
            """,
            row => new ConsumerSlot(row.GetString(0), row.GetString(1), row.GetInt64(2), row.GetDecimal(3))
            {
                IsActive = row.GetBoolean(4),
                IsTemporary = row.GetBoolean(5),
                IsTwoPhase = row.GetBoolean(6),
                FailsOver = row.GetBoolean(7),
                IsSynced = row.GetBoolean(8),
            }
        );
}

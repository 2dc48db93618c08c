using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// A server's next transaction id and OID. Clients can store both, so the target must continue beyond the source. A running
/// server cannot set them, and therefore uses up values. A new epoch would be quicker, but no rollback could follow it.
/// </summary>
internal readonly record struct Counters(long Transactions, long Oids)
{
    /// <summary>This many take a few seconds.</summary>
    public const long Quick = 1_000_000;

    /// <summary>Every copy uses up this many if it must.</summary>
    public const long Usual = 10_000_000;

    /// <summary>The limit for values that clients may have stored.</summary>
    public const long Most = 200_000_000;

    // With this lead, the pause seldom has anything left to do.
    private const long Lead = 5000;
    private const string NextOid = "pg_nextoid('pg_largeobject_metadata', 'oid', 'pg_largeobject_metadata_oid_index')";

    public static Counters Lag(Session source, Session target)
    {
        (Counters from, Counters to) = (Read(source), Read(target));
        return new(from.Transactions - to.Transactions, from.Oids - to.Oids);
    }

    /// <summary>Moves each counter of the target ahead, unless it lags by more than its limit.</summary>
    /// <returns>Whether both are ahead.</returns>
    public static bool Advance(Server source, Server target, Counters limits)
    {
        using Session from = source.Open();
        using Session to = target.Open();
        return Chase(limits, () => Advance(from, to, limits, Lead));
    }

    /// <summary>Repeats an advance while that pays: the source goes on meanwhile, and the pause has to do the rest.</summary>
    /// <param name="limits">A counter that lags by more stays where it is.</param>
    /// <param name="advance">Returns the lag that it has found.</param>
    public static bool Chase(Counters limits, Func<Counters> advance)
    {
        for (long before = long.MaxValue; ; )
        {
            Counters lag = advance();
            Counters used = lag.Within(limits, lead: 0);
            long count = Math.Max(used.Transactions, used.Oids);
            if (count <= 10 * Lead || count >= before)
                return used == lag;
            before = count;
        }
    }

    /// <summary>The same for a source that hands out no more values.</summary>
    public static void Finish(Session source, Session target) => Advance(source, target, new(Usual, Usual), lead: 0);

    private static Counters Advance(Session source, Session target, Counters limits, long lead)
    {
        Counters lag = Lag(source, target);
        (long transactions, long oids) = lag.Within(limits, lead);
        // They commit, because txid_status() should say so of a stored id.
        if (transactions > 0)
            target.Execute($"DO $$BEGIN FOR n IN 1..{transactions} LOOP PERFORM txid_current(); COMMIT; END LOOP; END$$");
        if (oids > 0)
            target.Execute($"DO $$BEGIN FOR n IN 1..{oids} LOOP PERFORM {NextOid}; END LOOP; END$$");
        // The final copy has flushed the WAL already, and only a transaction that has written to it does so again.
        if (lead == 0 && Math.Max(transactions, oids) > 0)
            target.Execute("SELECT txid_current(), pg_create_restore_point('vmproxy_cutover')");
        return lag;
    }

    private Counters Within(Counters limits, long lead) =>
        new(Transactions <= limits.Transactions ? Transactions + lead : 0, Oids <= limits.Oids ? Oids + lead : 0);

    private static Counters Read(Session session) =>
        session.Query($"SELECT txid_current(), {NextOid}::bigint", row => new Counters(row.GetInt64(0), row.GetInt64(1)))[0];
}

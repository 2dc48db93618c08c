using System.Diagnostics;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>How sure it is that a subscription will not go on by itself.</summary>
internal enum StallKind
{
    /// <summary>Its worker applies a long transaction.</summary>
    Busy,

    /// <summary>Its worker waits for a lock, or does not stay running.</summary>
    Suspected,

    /// <summary>The subscriber rejects the next change.</summary>
    Rejected,

    /// <summary>The subscriber rejects a carried migration, and always will.</summary>
    Permanent,
}

/// <summary>Why a subscription makes no progress.</summary>
/// <param name="Kind">How sure that is.</param>
/// <param name="Reason">A predicate whose subject is the subscriber. It names the table.</param>
internal sealed record ApplyFailure(StallKind Kind, string Reason)
{
    private static readonly TimeSpan Standstill = TimeSpan.FromSeconds(1.5);

    /// <summary>Whether a slot's subscriber has applied everything before a WAL position.</summary>
    public static bool HasReached(Session publisher, string slot, string position) =>
        publisher.Value<bool>(
            """
            SELECT EXISTS (
                SELECT FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid
                WHERE slot_name = $1::name AND write_lsn >= $2::pg_lsn)
            """,
            slot,
            position
        );

    /// <summary>Watches the subscription between two sessions' databases for a few seconds. Null if it makes progress.</summary>
    public static ApplyFailure? Find(Session publisher, Session subscriber)
    {
        string position = publisher.Value<string>("SELECT pg_current_wal_flush_lsn()::text");
        long start = Stopwatch.GetTimestamp();
        (Worker? first, long since) = (null, start);
        for (int delay = 2; Observe(subscriber) is Worker now; Thread.Sleep(delay = Math.Min(100, delay * 2)))
        {
            if (HasReached(publisher, now.Slot, position))
                return null;
            if (now.Applied != first?.Applied)
            {
                if (Stopwatch.GetElapsedTime(start) > Standstill)
                    return null;
                (first, since) = (now, Stopwatch.GetTimestamp());
            }
            else if (Stopwatch.GetElapsedTime(since) > Standstill)
            {
                // A worker that fails starts again, so an old one has not failed.
                Attempt attempt = now is { IsOld: false, Blockers: "" } ? Replay(publisher, subscriber, now) : Attempt.None;
                // The worker may have applied the same rows meanwhile, with which the attempt then conflicts.
                if (Observe(subscriber) is not Worker last || last.Applied != now.Applied)
                    return null;
                return Decide(first, last, attempt, Text(publisher, "current_database()"));
            }
        }
        return null;
    }

    /// <summary>Explains two observations of a worker that has applied nothing in between.</summary>
    public static ApplyFailure Decide(Worker first, Worker last, Attempt attempt, string database)
    {
        string tables = attempt.Table is not "" ? attempt.Table : last.Tables;
        string what = tables is "" ? $"the changes of database {database}" : $"{tables} in database {database}";
        if (attempt.Error is not "")
            return new(attempt.IsPermanent ? StallKind.Permanent : StallKind.Rejected, $"cannot apply {what}: {attempt.Error}");
        if (last.Blockers is not "")
            return new(StallKind.Suspected, $"cannot apply {what} while its process {last.Blockers} holds a lock");
        return last.Pid != 0 && last.Pid == first.Pid
            ? new(StallKind.Busy, $"is still applying {what}")
            : new(
                StallKind.Suspected,
                $"cannot apply {what}: its worker does not start or connect, or keeps failing (see its log)"
            );
    }

    private static string Text(Session session, string expression) =>
        session.Query($"SELECT textsend({expression})", row => Session.Name(row, 0))[0];

    private static Worker? Observe(Session subscriber) =>
        subscriber
            .Query(
                """
                SELECT subslotname::text, concat(coalesce(pg_replication_origin_progress('pg_' || s.oid, false), '0/0')),
                    coalesce(w.pid, 0), backend_start < now() - interval '1 min' IS TRUE,
                    CASE WHEN wait_event_type = 'Lock' THEN array_to_string(pg_blocking_pids(w.pid), ', ') ELSE '' END,
                    textsend(concat((
                        SELECT string_agg(DISTINCT relation::text, ', ') FROM vmproxy_cutover.user_relations
                        WHERE relkind = 'r' AND relation IN (SELECT l.relation FROM pg_locks l WHERE l.pid = w.pid))))
                FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
                    LEFT JOIN pg_stat_subscription w ON subid = s.oid LEFT JOIN pg_stat_activity a ON a.pid = w.pid
                WHERE s.subname = 'vmproxy_cutover' AND d.datname = current_database() AND subslotname IS NOT NULL
                """,
                row => new Worker(
                    row.GetString(0),
                    row.GetString(1),
                    row.GetInt32(2),
                    row.GetBoolean(3),
                    row.GetString(4),
                    Session.Name(row, 5)
                )
            )
            .FirstOrDefault();

    // Reads the next changes from a copy of the slot, and has the subscriber try them in a transaction that it rolls back.
    private static Attempt Replay(Session publisher, Session subscriber, Worker worker)
    {
        const string Copy = "'vmproxy_cutover_probe_' || pg_backend_pid()";
        try
        {
            Array.ForEach([publisher, subscriber], session => session.Execute("SET statement_timeout = '15s'"));
            publisher.Execute($"SELECT pg_copy_logical_replication_slot($1::name, ({Copy})::name, true)", worker.Slot);
            publisher.Execute(
                $"""
                SELECT pg_replication_slot_advance(slot_name, $1::pg_lsn) FROM pg_replication_slots
                WHERE slot_name = {Copy} AND confirmed_flush_lsn < $1::pg_lsn
                """,
                worker.Applied
            );
            byte[] stream = publisher.Value<byte[]>(
                $"""
                SELECT coalesce(string_agg(int4send(length(data)) || data, ''::bytea), ''::bytea) FROM (
                    SELECT data, sum(length(data)) OVER (ROWS UNBOUNDED PRECEDING) AS total
                    FROM pg_logical_slot_peek_binary_changes(({Copy})::name, NULL, 1000,
                        'proto_version', '1', 'publication_names', 'vmproxy_cutover')
                ) messages WHERE total < 8000000
                """
            );
            return subscriber.Query(
                "SELECT textsend(concat(object)), textsend(concat(error)), is_permanent FROM vmproxy_cutover.replay($1)",
                row => new Attempt(Session.Name(row, 0), Session.Name(row, 1), row.GetBoolean(2)),
                stream
            )[0];
        }
        catch (SqlException)
        {
            // No slot is free, or the transaction is too large to read in time.
            return Attempt.None;
        }
        finally
        {
            Array.ForEach([publisher, subscriber], session => session.Execute("RESET statement_timeout"));
            publisher.Execute($"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = {Copy}");
        }
    }

    /// <summary>A subscription's apply worker.</summary>
    /// <param name="Slot">The publisher's slot.</param>
    /// <param name="Applied">The publisher's position of the last transaction that it has applied.</param>
    /// <param name="Pid">0 if it is not running.</param>
    /// <param name="IsOld">Whether it has run for a minute.</param>
    /// <param name="Blockers">The processes whose locks it waits for.</param>
    /// <param name="Tables">The tables of its current transaction.</param>
    internal sealed record Worker(string Slot, string Applied, int Pid, bool IsOld, string Blockers, string Tables);

    /// <summary>The result of trying the next changes. What is unknown is empty.</summary>
    internal sealed record Attempt(string Table, string Error, bool IsPermanent)
    {
        public static readonly Attempt None = new("", "", false);
    }
}

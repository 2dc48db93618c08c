using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// Lets clients drop, rename and copy databases during reverse replication, whose senders would make those commands fail. Each
/// command first locks the database. This holds the weakest lock on it, so that DROP DATABASE waits until the sender is gone. The
/// sender cannot reconnect before the command has ended, and if that fails, replication goes on.
/// </summary>
/// <remarks><see cref="FollowerLimits"/> and <see cref="SenderStop"/> poll through its session, the only one that stays open.
/// </remarks>
internal sealed class DatabaseGuard(Options options)
{
    // RENAME and TEMPLATE wait for five seconds.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    // The transaction has no id and no snapshot, but monitoring would report an old one.
    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(30);

    private const string Replicated = """
        (SELECT datoid FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_.*_back_' AND NOT pg_is_in_recovery())
        """;

    private readonly HashSet<long> _held = [];
    private readonly SenderStop _senders = new();
    private Server? _server;
    private Session? _session;
    private long _home;
    private long _opened;

    /// <summary>Never returns. A failure must not take the server down.</summary>
    public void Run()
    {
        for (int failures = 0; ; Thread.Sleep(Interval * Math.Clamp(failures, 1, 10)))
        {
            try
            {
                if (Lifecycle.IsStopping(options.Data))
                {
                    Replace(null);
                    _senders.Signal();
                }
                else if (ReverseReplication.HasSlots(options) && File.Exists(FollowState.File(options)))
                    Watch();
                else
                {
                    Replace(null);
                    _senders.Forget();
                }
                failures = 0;
            }
            catch (Exception error)
            {
                Replace(null);
                // A restart of the server, or a rollback, ends the session too.
                if (++failures == 10)
                    options.Hook.Report([Setbacks.DropDatabaseBlocked.Of(error.Message)]);
            }
        }
    }

    private void Watch()
    {
        // The transaction has also locked catalogs. All logins would queue behind a VACUUM FULL that waits for those.
        const string BlocksTable = """
            SELECT EXISTS (SELECT FROM pg_locks
                WHERE CASE WHEN locktype = 'relation' AND NOT granted THEN pg_backend_pid() = ANY (pg_blocking_pids(pid)) END)
            """;
        if (_session?.Value<bool>(BlocksTable) == true)
            Replace(null);
        if (_session is null)
            Open([]);
        _senders.Record(_session!);
        if (FollowerLimits.FindExcess(options, _session!) is string excess)
        {
            // DROP DATABASE must not wait for the checkpoint.
            Replace(null);
            FollowerLimits.End(options, excess);
            return;
        }
        List<long> wanted = Wanted(_session!);
        foreach (long database in wanted)
            Vacate(database);
        // A transaction cannot release one lock, so a new one takes the others first.
        if (_held.Overlaps(wanted) || wanted.Contains(_home) || Stopwatch.GetElapsedTime(_opened) > Renewal)
            Open(wanted);
        else
            _held.UnionWith(Lock(_session!, [.. wanted, .. _held]));
    }

    // The databases that a client's command has locked, or waits for.
    private static List<long> Wanted(Session session) =>
        session.Query(
            """
            SELECT DISTINCT objid::bigint FROM pg_locks
            WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND mode IN ('ShareLock', 'AccessExclusiveLock')
            """,
            row => row.GetInt64(0)
        );

    private void Vacate(long database)
    {
        const string Terminate = """
            SELECT count(pg_terminate_backend(pid)) = 0 FROM pg_stat_get_activity(NULL)
            WHERE datid = $1::oid AND (application_name ~ '^vmproxy_cutover (follow|verifier)' OR pid IN (
                SELECT active_pid FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_.*_back_'))
            """;
        Waiting.Until(
            () =>
            {
                _session!.Execute("SELECT pg_stat_clear_snapshot()");
                return _session.Value<bool>(Terminate, database);
            },
            TimeSpan.FromSeconds(3),
            "A sender has not exited"
        );
    }

    private void Open(List<long> wanted)
    {
        const string Home = """
            SELECT textsend(datname) FROM pg_database
            WHERE datallowconn AND datconnlimit <> -2 AND oid::bigint <> ALL ($1::bigint[])
            ORDER BY datname <> 'postgres', datistemplate, oid LIMIT 1
            """;
        // The session itself would keep a client from dropping or copying its database.
        string? home = _session?.Query(Home, row => Session.Name(row, 0), Literal(wanted)).FirstOrDefault();
        _server = _session is null ? ServerPair.ConnectToOwn(options) : _server!;
        Session next = _server.Open(home);
        try
        {
            // Without the timeout, this could wait behind a command that waits for the previous session.
            next.Execute("BEGIN; SET lock_timeout = '100ms'");
            _home = next.Value<long>("SELECT oid::bigint FROM pg_database WHERE datname = current_database()");
            // A command that has arrived meanwhile must not be released before its database is vacated.
            List<long> late = [.. Wanted(next).Except(wanted)];
            if (_session is not null)
                late.ForEach(Vacate);
            List<long> locked = Lock(next, [.. wanted, .. late]);
            Replace(next);
            _held.UnionWith(locked);
        }
        catch
        {
            next.Dispose();
            throw;
        }
    }

    private static List<long> Lock(Session session, List<long> except)
    {
        List<long> locked = session.Query(
            $"""
            SELECT (pg_get_object_address('database', ARRAY[datname::text], ARRAY[]::text[])).objid::bigint
            FROM pg_database WHERE oid IN {Replicated} AND oid::bigint <> ALL ($1::bigint[])
            """,
            row => row.GetInt64(0),
            Literal(except)
        );
        // A query's portal keeps its snapshot until the next statement. This one needs none.
        session.Execute("SET lock_timeout = '100ms'");
        return locked;
    }

    private static string Literal(List<long> numbers) => $"{{{string.Join(',', numbers)}}}";

    private void Replace(Session? session)
    {
        _session?.Dispose();
        (_session, _opened) = (session, Stopwatch.GetTimestamp());
        _held.Clear();
    }
}

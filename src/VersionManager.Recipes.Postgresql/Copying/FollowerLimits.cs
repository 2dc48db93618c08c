using System.Globalization;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Ends reverse replication before it costs the active server too much of its disk.</summary>
internal static class FollowerLimits
{
    /// <summary>The slots of any reverse replication. They exist before the state file does, and may outlast it.</summary>
    public const string Slots = "^vmproxy_cutover_[0-9a-f]+_back_";

    // A hook has the current options, and the instance manager only those of its start.
    private const string WalLimitFile = $"{Options.Sockets}/rollback-wal-bytes";

    /// <summary>The fullest file system of this guest's data, WAL and tablespaces, if the follower shares it.</summary>
    public static FollowerSpace Space(Options options)
    {
        string links = Path.Join(options.Data, "pg_tblspc");
        string[] tablespaces = Directory.Exists(links) ? Directory.GetFileSystemEntries(links) : [];
        return FollowerSpace.SharedWithFollower(options.Hook, [options.Data, Path.Join(options.Data, "pg_wal"), .. tablespaces]);
    }

    /// <summary>Gives the instance manager a hook's limit of WAL.</summary>
    public static void Publish(Options options)
    {
        string limit = options.RollbackWalBytes.ToString(CultureInfo.InvariantCulture);
        if (Directory.Exists(Options.Sockets) && Files.ReadOrEmpty(WalLimitFile) != limit)
            Files.Replace(WalLimitFile, limit, isDurable: false);
    }

    /// <summary>Why replication must end, as a clause; null while it may go on.</summary>
    public static string? Decide(long retainedWal, long walLimit, FollowerSpace space) =>
        retainedWal > walLimit
            ? $"it retained {CopyMeter.Size(retainedWal)} of WAL, more than POSTGRES_ROLLBACK_WAL_MB or the free space"
            : space.EndReason;

    /// <summary>Drops the slots if a limit is exceeded, or if the server has become a standby.</summary>
    public static void Enforce(Options options)
    {
        if (!ReverseReplication.HasSlots(options))
            return;
        Server newer = ServerPair.ConnectToOwn(options);
        // A demoted primary keeps its slots, and nothing advances them.
        if (newer.IsStandby && !Patroni.MayPromote(newer))
            Teardown.DropSlots(newer, Slots);
        string? excess;
        using (Session session = newer.Open())
            excess = FindExcess(options, session);
        if (excess is not null)
            End(options, excess);
    }

    /// <summary>Which limit a primary's slots exceed, as a clause; null for none.</summary>
    public static string? FindExcess(Options options, Session session)
    {
        const string Retained = """
            SELECT coalesce(max(pg_current_wal_lsn() - restart_lsn), 0)::bigint FROM pg_replication_slots
            WHERE slot_name ~ $1 AND NOT pg_is_in_recovery() HAVING count(*) > 0
            """;
        long limit = long.TryParse(Files.ReadOrEmpty(WalLimitFile), out long published) ? published : options.RollbackWalBytes;
        return session.Query(Retained, row => row.GetInt64(0), Slots) is [long retained]
            ? Decide(retained, Math.Min(limit, Files.FreeBytes(Path.Join(options.Data, "pg_wal"))), Space(options))
            : null;
    }

    /// <summary>Records the reason, and drops the slots. The follow hook removes the rest.</summary>
    public static void End(Options options, string reason)
    {
        Server newer = ServerPair.ConnectToOwn(options);
        // The hook must find the reason once the slots are gone, but a full disk must not keep them.
        try
        {
            if (FollowState.Load(FollowState.File(options)) is { Ended: null } state)
                (state with { Ended = reason }).Save(FollowState.File(options));
        }
        finally
        {
            Teardown.DropSlots(newer, Slots);
            // Only a checkpoint frees the WAL.
            newer.Execute("CHECKPOINT");
        }
    }
}

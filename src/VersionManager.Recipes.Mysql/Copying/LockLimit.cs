using System.Diagnostics;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Bounds the time for which a copy blocks the source's clients. If this throws, the caller unlocks.</summary>
internal sealed class LockLimit(Hook hook)
{
    public static readonly Rule LockTooLong = Rule.Refusal(
        "The copy has blocked writes for {seconds} s.",
        "Convert large tables to InnoDB, wait for long statements, or raise MYSQL_LOCK_SECONDS."
    );

    private readonly int _seconds = Options.LockSeconds.Number(hook);
    private readonly Stopwatch _blocked = Stopwatch.StartNew();

    public void Check(bool isBlocking = true)
    {
        if (!isBlocking)
            _blocked.Restart();
        else if (_blocked.Elapsed.TotalSeconds > _seconds)
            throw new HookException($"{LockTooLong.Of(_seconds)}");
    }

    /// <summary>Stops writes to the tables until the session unlocks them. Each try delays writers by a second at most.</summary>
    public static LockLimit Lock(Session server, List<string[]> tables, Hook hook, CancellationToken killed = default)
    {
        string statement = $"LOCK TABLES {string.Join(", ", tables.Select(table => $"{Session.Identifier(table)} READ"))}";
        Waiting.Until(
            () =>
                killed.IsCancellationRequested
                || server.TryExecute(
                    (MySqlConnector.MySqlErrorCode)1969,
                    $"SET STATEMENT max_statement_time = 1 FOR {statement}"
                ),
            TimeSpan.FromMinutes(1),
            "Long transactions still prevent a lock on the tables outside InnoDB"
        );
        killed.ThrowIfCancellationRequested();
        return new(hook);
    }
}

using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Notices clients that turn the binary log off, because replication misses what they write.</summary>
internal sealed class UnloggedWrites(ServerPair servers)
{
    private const string LastUse = """
        SELECT IFNULL(MAX(UNIX_TIMESTAMP(last_seen)), 0) FROM performance_schema.events_statements_summary_by_digest
        WHERE count_star > sum_errors AND LOWER(digest_text) LIKE 'set %sql_log_bin%'
        """;

    // The statements of a stored program have no digest.
    private const string Programs = $"""
        SELECT CONCAT(table_schema, '.', name) FROM (
            SELECT routine_schema table_schema, routine_name name, routine_definition body FROM information_schema.routines
            UNION ALL SELECT event_schema, event_name, event_definition FROM information_schema.events) programs
        WHERE table_schema {Catalog.OfUsers} AND INSTR(LOWER(body), 'sql_log_bin') ORDER BY 1
        """;

    private const string LogTables = """
        SELECT name FROM (SELECT 'mysql.general_log' name, @@general_log is_on
            UNION SELECT 'mysql.slow_log', @@GLOBAL.slow_query_log) logs
        WHERE is_on AND FIND_IN_SET('TABLE', @@log_output)
        """;

    public static readonly Rule UnloggedProgram = Rule.Warning(
        Harm.Loss,
        "These stored programs use sql_log_bin, so the copy can miss their writes: {programs}.",
        "Remove that from them, or keep them from running until the switch has ended."
    );
    public static readonly Rule LogTableNotCopied = Rule.Warning(
        Harm.Loss,
        "The server logs to {tables}, whose rows are not replicated.",
        "Save the rows that you need, and set log_output to FILE."
    );

    private readonly StateFolder _state = new Options(servers.Hook).State;
    private readonly bool _isIgnored = Options.IgnoreUnlogged.Text(servers.Hook) == "yes";

    /// <summary>Finds the unlogged writes that would go unnoticed. On the way back, the programs force a full copy.</summary>
    public static Finding[] Check(Hook hook, Func<string, List<string>> query) =>
        [.. UnloggedProgram.IfAny(FindPrograms(hook, query)), .. LogTableNotCopied.IfAny(query(LogTables))];

    public static List<string> FindPrograms(Hook hook, Func<string, List<string>> query) =>
        Options.IgnoreUnlogged.Text(hook) == "yes" ? [] : query(Programs);

    /// <summary>Runs a full copy, after which earlier writes no longer matter.</summary>
    public void Reset(Action copy)
    {
        string start = servers.Source.Value("SELECT UNIX_TIMESTAMP(NOW(6))");
        if (!_isIgnored && servers.Dialect.UnloggedSessions(servers.Source) is [string id, ..])
            throw new HookException(
                $"Connection {id} has sql_log_bin off, so the copy would miss its writes. "
                    + "Wait for it, or set MYSQL_IGNORE_UNLOGGED."
            );
        copy();
        Files.Replace(servers.CopyMarker("copied"), start);
    }

    /// <summary>Runs the step that makes a new copy final.</summary>
    public void Keep(Action keep)
    {
        string start = Files.ReadOrEmpty(servers.CopyMarker("copied"));
        keep();
        if (start != "")
            Files.Replace(servers.CopyMarker("copied"), start);
    }

    public void AssertNone()
    {
        if (Find() is string problem)
            throw new HookException(problem);
    }

    /// <summary>Why the versions may differ, or null.</summary>
    public string? Find() =>
        !_isIgnored && HaveOccurred()
            ? "A client has set sql_log_bin since the last full copy began, so replication may have missed its writes. "
                + "If it changed nothing that you need, set MYSQL_IGNORE_UNLOGGED to yes."
            : null;

    /// <summary>Whether a client has set sql_log_bin since the last full copy began, even if that is to be ignored.</summary>
    public bool HaveOccurred()
    {
        // A server forgets its statistics when it restarts.
        string time = servers.Source.Value($"{LastUse} AND NOT {servers.Dialect.IsOwnDigest}");
        // What the operator has chosen to ignore must not force a copy once the option is removed.
        if (!_isIgnored && Seconds(time) > Stored("unlogged"))
            Files.Replace(_state["unlogged"], time);
        return Math.Max(Seconds(time), Stored("unlogged")) > Seconds(Files.ReadOrEmpty(servers.CopyMarker("copied")));
    }

    private static decimal Seconds(string text) => text == "" ? 0 : decimal.Parse(text, CultureInfo.InvariantCulture);

    private decimal Stored(string name) => Seconds(Files.ReadOrEmpty(_state[name]));
}

using System.Globalization;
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

    private readonly StateFolder _state = new Options(servers.Hook).State;
    private readonly bool _isIgnored = Options.IgnoreUnlogged.Text(servers.Hook) == "yes";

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

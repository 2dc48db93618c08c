using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// Detects changes that are not replicated and that no event trigger reports: those of shared objects and template databases.
/// Templates are not streamed, because a connection to one makes CREATE DATABASE fail.
/// </summary>
/// <param name="Shared">A line of "CHECKSUM NAME" for each shared object.</param>
/// <param name="Templates">The template databases.</param>
internal sealed record Baseline(List<string> Shared, List<Baseline.Template> Templates)
{
    /// <summary>Whether <see cref="RoleReplication"/> takes care of its objects, so that they may change.</summary>
    public bool CarriesRoles { get; init; }

    /// <summary>The baseline omits what cannot be copied at all, so that such an object counts as a change.</summary>
    public static List<string> Survey(Server server, Session session, bool isBaseline) =>
        Describe(server, session, isBaseline).ConvertAll(each => each.Line);

    /// <summary>The lines of a survey, with the definitions of carried objects as raw text. Those hold password hashes.</summary>
    public static List<(string Line, string Definition)> Describe(Server server, Session session, bool isBaseline)
    {
        const string Privileges = "SELECT 'privileges on ' || parname, paracl::text, true FROM pg_parameter_acl UNION ALL";
        string sql = File.ReadAllText(Options.SqlFile("survey")).Replace("/* since 15 */", server.Major >= 15 ? Privileges : "");
        return session.Query(
            sql,
            row => ($"{row.GetString(0)} {Session.Name(row, 1)}", RawText.Encoding.GetString(row.GetFieldValue<byte[]>(2))),
            isBaseline
        );
    }

    /// <summary>Reads a template, which may have another name for now.</summary>
    public static Template Record(Server server, string name, string currentName) =>
        new(name, Checksum(server, currentName), null);

    /// <summary>
    /// Returns the baseline with newer session counts. A template is dumped only if somebody has connected since.
    /// </summary>
    /// <exception cref="ChangeException">Something has changed.</exception>
    public Baseline AssertUnchanged(Server server, Session session)
    {
        HashSet<string> changed = [.. Survey(server, session, isBaseline: false)];
        changed.SymmetricExceptWith(Shared);
        changed.RemoveWhere(line => CarriesRoles && CarriedObject.Of(line) is not null);
        if (changed.Count > 0)
            throw new ChangeException(string.Join(", ", changed.Select(line => line.Split(' ', 2)[1]).Distinct().Order()));
        Dictionary<string, Sessions> counts = CountSessions(server, session);
        return this with { Templates = [.. Templates.Select(template => AssertUnchanged(server, template, counts))] };
    }

    /// <summary>Expects one more session in each template, which the recipe has opened only to read.</summary>
    public Baseline AfterReading() => this with { Templates = [.. Templates.Select(template => template.AfterReading())] };

    private static Template AssertUnchanged(Server server, Template template, Dictionary<string, Sessions> counts)
    {
        Sessions? now = counts.GetValueOrDefault(template.Name);
        if (now is not null && now == template.Sessions)
            return template;
        if (Checksum(server, template.Name) != template.Checksum)
            throw new ChangeException($"template database {template.Name}");
        return (template with { Sessions = now }).AfterReading();
    }

    // Only for templates that have no session now. Before 15, statistics arrive late.
    private static Dictionary<string, Sessions> CountSessions(Server server, Session session) =>
        server.Major < 15
            ? []
            : session
                .Query(
                    """
                    SELECT textsend(datname), pg_stat_get_db_sessions(oid),
                        (oid, pg_stat_get_db_stat_reset_time(oid), pg_stat_get_bgwriter_stat_reset_time())::text
                    FROM pg_database WHERE datistemplate AND pg_stat_get_db_numbackends(oid) = 0
                    """,
                    row => (Session.Name(row, 0), new Sessions(row.GetInt64(1), row.GetString(2)))
                )
                .ToDictionary();

    private static string Checksum(Server server, string database)
    {
        using RunningTool dump = server.Client("pg_dump", database).Start();
        string checksum = DatabaseDump.Checksum(dump.Output);
        dump.Wait();
        return checksum;
    }

    internal sealed record Template(string Name, string Checksum, Sessions? Sessions)
    {
        public Template AfterReading() =>
            Sessions is null ? this : this with { Sessions = Sessions with { Count = Sessions.Count + 1 } };
    }

    /// <summary>The past sessions of a database. The epoch changes if the counter is reset.</summary>
    internal sealed record Sessions(long Count, string Epoch);
}

/// <summary>The source has changed in a way that replication does not carry.</summary>
internal sealed class ChangeException(string change) : HookException($"Changed during the copy: {change}. Try again.")
{
    public string Change => change;
}

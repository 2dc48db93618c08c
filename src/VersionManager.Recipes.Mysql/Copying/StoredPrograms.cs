using MySqlConnector;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Finds the routines, triggers, events and views that the target cannot run, even if their copies are equal.</summary>
internal static class StoredPrograms
{
    private const string All = $"""
        SELECT routine_type, routine_schema, routine_name FROM information_schema.routines WHERE routine_schema <> 'sys'
        UNION ALL SELECT 'TRIGGER', trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_schema <> 'sys'
        UNION ALL SELECT 'EVENT', event_schema, event_name FROM information_schema.events
        UNION ALL SELECT 'VIEW', table_schema, table_name FROM information_schema.tables
            WHERE table_type = 'VIEW' AND table_schema {Catalog.OfUsers}
        """;

    // MariaDB can run a view's functions for SHOW CREATE VIEW, and when it prepares CREATE VIEW outside a procedure.
    private const string View = """
        SELECT CONCAT('CREATE PROCEDURE p() CREATE VIEW v AS ', view_definition) FROM information_schema.views
        WHERE table_schema = ? AND table_name = ?
        """;

    private const int SyntaxError = 1064,
        UnknownVariable = 1193,
        UnknownCollation = 1273,
        UnknownType = 4161;

    public static readonly Rule UnparsableProgram = Rule.Refusal(
        "{target} cannot parse these stored programs: {programs}.",
        "Quote its reserved words, and replace statements that it lacks, such as SHOW SLAVE STATUS."
    );

    public static Finding[] Check(ServerPair servers)
    {
        if (servers.Source.Version == servers.Target.Version)
            return [];
        // Parsing changes the sessions.
        using var own = new ServerPair(servers.Hook);
        own.Source.Execute("USE mysql; SET sql_quote_show_create = 1");
        own.Target.Execute("USE mysql");
        bool hasCopy = servers.TargetHasCopy;
        IEnumerable<string> broken =
            from program in own.Source.Rows(All)
            from shown in Show(own.Source, program)
            where Rejects(Parse(own.Target, shown), hasCopy) && !Rejects(Parse(own.Source, shown), hasPlugins: true)
            select $"{program[1]}.{program[2]}";
        return UnparsableProgram.IfAny(broken, own.Target.Name);
    }

    /// <summary>Other errors come after parsing. Plugins add variables and types, and a target gets them with its copy.</summary>
    public static bool Rejects(int error, bool hasPlugins) =>
        error is SyntaxError or UnknownCollation || (hasPlugins && error is UnknownVariable or UnknownType);

    private static (string Text, string Mode)[] Show(Session source, string[] program)
    {
        try
        {
            if (program[0] == "VIEW")
                return [.. source.Column(View, program[1..]).Select(text => (text, ""))];
            string[] shown = source.Rows($"SHOW CREATE {program[0]} {Session.Identifier(program[1..])}")[0];
            return [(shown[program[0] == "EVENT" ? 3 : 2], shown[1])];
        }
        catch (HookException error) when (error.InnerException is MySqlException { SqlState: not null })
        {
            // A client has dropped it, or it is broken already.
            return [];
        }
    }

    private static int Parse(Session server, (string Text, string Mode) program)
    {
        int error = server.ErrorOf("SET @program = ?, sql_mode = ?; PREPARE program FROM @program", program.Text, program.Mode);
        // With the program's mode, the next literal could be misread.
        server.Execute("SET sql_mode = 0");
        return error;
    }
}

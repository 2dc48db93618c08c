using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>A routine, trigger or event that the target cannot parse stops either kind of copy.</summary>
internal static class StoredPrograms
{
    private const string All = """
        SELECT routine_type, routine_schema, routine_name FROM information_schema.routines WHERE routine_schema <> 'sys'
        UNION ALL SELECT 'TRIGGER', trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_schema <> 'sys'
        UNION ALL SELECT 'EVENT', event_schema, event_name FROM information_schema.events
        """;

    public static List<string> FindUnparsable(Session source, Session target) =>
        [.. source.Rows(All).Where(program => !Parses(source, target, program)).Select(program => $"{program[1]}.{program[2]}")];

    private static bool Parses(Session source, Session target, string[] program)
    {
        string mode = target.Value("SELECT @@sql_mode");
        try
        {
            string[] shown = source.Rows($"SHOW CREATE {program[0]} {Session.Identifier(program[1..])}")[0];
            target.Execute("USE mysql; SET @program = ?, sql_mode = ?", shown[program[0] == "EVENT" ? 3 : 2], shown[1]);
            return target.TryExecute(MySqlErrorCode.ParseError, "PREPARE program FROM @program");
        }
        catch (HookException error) when (error.InnerException is MySqlException { SqlState: not null })
        {
            // The server parses such a statement before it declines to prepare it. A client may also have dropped the program.
            return true;
        }
        finally
        {
            target.Execute("SET sql_mode = ?", mode);
        }
    }
}

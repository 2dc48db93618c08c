using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>A variable of MariaDB that SET GLOBAL has changed. The name comes from the server, which may be a guest.</summary>
internal sealed record ChangedVariable(string Name, string Value, bool HasOption)
{
    public string Option => OptionKinds.OptionOf(Name);
}

/// <summary>MariaDB has no SET PERSIST, so changes made at run time survive a restart only as options.</summary>
internal sealed record RuntimeOptions(ChangedVariable[] Variables)
{
    // The character set and the collation must match. The excluded variables are state, which the data directory has.
    private const string Changed = """
        WITH changed AS (SELECT variable_name FROM information_schema.system_variables
            WHERE global_value_origin = 'SQL' OR FIND_IN_SET(variable_name, @also))
        SELECT LOWER(variable_name), IFNULL(global_value, ''), command_line_argument IS NOT NULL
        FROM information_schema.system_variables
        WHERE variable_name NOT IN ('gtid_slave_pos', 'gtid_binlog_state', 'sql_slave_skip_counter')
            AND (variable_name IN (SELECT * FROM changed) OR variable_name IN ('character_set_server', 'collation_server')
                AND EXISTS (SELECT 1 FROM changed WHERE variable_name IN ('character_set_server', 'collation_server')))
        ORDER BY 1
        """;

    // The server does not report these options.
    private static readonly string[] Unlisted =
    [
        .. "time_zone tx_isolation tx_read_only character_set_server collation_server character_set_filesystem".Split(' '),
        .. "autocommit default_storage_engine lc_messages lc_time_names slave_parallel_mode character_set_collations".Split(' '),
    ];

    public static readonly Rule VariableResets = Rule.Warning(
        Harm.WrongResult,
        "The restart resets these variables, which were changed at run time: {names}.",
        "Put them into an option file, and restart the server."
    );

    /// <summary>A guest's include those that the recipe has kept as they were in an earlier series.</summary>
    public static RuntimeOptions Observe(HostClient client, bool isGuest)
    {
        IEnumerable<string> also = isGuest ? MariaDbStart.Compatible.Split('\n').Select(HostOptions.NameIn) : [];
        List<string[]> rows = client.Rows($"SET @also = '{string.Join(',', also)}'; {Changed}");
        return new([.. rows.Select(row => new ChangedVariable(row[0], row[1], row[2] == "1"))]);
    }

    public string[] Options() => [.. Variables.Where(IsKept).Select(ToOption)];

    /// <summary>As lines of my.cnf.</summary>
    public string[] Lines() => [.. HostOptions.ToLines(Options())];

    public Finding[] Check() =>
        VariableResets.IfAny(Variables.Where(variable => IsPlain(variable) && !IsKept(variable)).Select(one => one.Name));

    private static bool IsPlain(ChangedVariable variable) =>
        variable.Name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_');

    private static bool IsKept(ChangedVariable variable) =>
        IsPlain(variable)
        && (variable.HasOption || Unlisted.Contains(variable.Name))
        && HostOptions.Check([ToOption(variable)]) is [];

    private static string ToOption(ChangedVariable variable) => $"--{variable.Option}={variable.Value}";
}

using System.Globalization;
using MySqlConnector;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>What the source uses that the target's MySQL may lack, change or get wrong.</summary>
internal sealed record VersionFacts(
    string TargetName,
    Version Source,
    Version Target,
    bool IsForward,
    List<string> AvailablePlugins,
    List<string> LoadedPlugins,
    List<(string Name, string Plugin)> Accounts,
    bool FoldsNamesAlike,
    string Executed,
    List<(string Word, string Table)> ReservedWords,
    bool ShortUuidsStayLower,
    Dictionary<string, List<string>> Found,
    bool MapsCollations = false
)
{
    public const string Plugins = "SELECT plugin_name FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'";
    public const string AddedPlugins = $"{Plugins} AND plugin_library <> 'mysql_clone.so'";
    private const string Keywords = "SELECT word FROM information_schema.keywords";
    private const string ByColumn =
        $"SELECT DISTINCT {Catalog.TableName} FROM information_schema.columns "
        + $"WHERE table_schema {Catalog.OfUsers} {InvokerViews.Skip}";
    private const string FloatCounters = $"{ByColumn} AND extra LIKE '%auto_increment%' AND data_type IN ('float', 'double')";
    private const string LooseKeys = """
        SELECT DISTINCT CONCAT(f.constraint_schema, '.', f.table_name) FROM information_schema.referential_constraints f
        WHERE NOT EXISTS (
            SELECT 1 FROM information_schema.statistics s WHERE s.table_schema = unique_constraint_schema
                AND s.table_name = referenced_table_name AND index_name = unique_constraint_name AND NOT non_unique)
        """;

    public static readonly Rule LoginPluginDisabled = Rule.Refusal(
        "{target} has {plugin} disabled.",
        "{enable} in its my.cnf, or change these accounts to caching_sha2_password: {accounts}."
    );
    public static readonly Rule MissingPlugin = Rule.Refusal(
        "{target} does not load these plugins: {plugins}.",
        "Add plugin_load_add to its my.cnf."
    );
    public static readonly Rule TableNameCase = Rule.Refusal("Both versions need the same lower_case_table_names.");
    public static readonly Rule TaggedGtid = Rule.Refusal("MySQL 8.0 cannot hold GTIDs with tags: {tags}.");
    public static readonly Rule FloatAutoIncrement = Rule.Refusal(
        "MySQL 8.4 has no AUTO_INCREMENT for FLOAT and DOUBLE: {tables}.",
        "Change those columns to BIGINT."
    );
    public static readonly Rule NonUniqueForeignKey = Rule.Warning(
        Harm.None,
        "Schema changes need restrict_fk_on_non_standard_key = OFF for the foreign keys of {tables}."
    );
    public static readonly Rule ReservedWord = Rule.Warning(
        Harm.None,
        "{word} becomes a reserved word, which queries must quote: {tables}."
    );
    public static readonly Rule ShortUuidGoesBack = Rule.Refusal(
        "Clients use UUID_SHORT(), which would go back.",
        "Give both versions the same server_id."
    );

    public static readonly Rule CollationsChange = Rule.Warning(
        Harm.None,
        "{target} has character_set_collations, so new tables can get other collations than in the version that follows it.",
        "A rollback then copies everything. Leave the option empty until you no longer need one."
    );

    public static VersionFacts Observe(ServerPair servers)
    {
        (Session source, Session target) = (servers.Source, servers.Target);
        (Version from, Version to, bool isForward) = (source.Version, target.Version, servers.Cutover.IsForward);
        return new(
            target.Name,
            from,
            to,
            isForward,
            [.. target.Column(Plugins), .. source.Column("SELECT name FROM mysql.plugin")],
            source.Column(AddedPlugins),
            [
                .. source
                    .Rows("SELECT CONCAT(user, '@', host), plugin FROM mysql.user WHERE plugin <> ''")
                    .Select(row => (row[0], row[1])),
            ],
            source.Global("lower_case_table_names") == target.Global("lower_case_table_names"),
            source.Executed,
            [.. FindReservedWords(source, target)],
            Id(target) < Id(source) && ShortUuids.WouldGoBack(servers),
            Probe.Observe(
                [.. Removed(from, to), .. KnownIssues.Between(from, to, isForward).Select(issue => issue.Probe)],
                query => source.Column(query)
            ),
            from.Major == 10 && to.Major > 10 && target.Global("character_set_collations") != ""
        );

        static int Id(Session server) => int.Parse(server.Value("SELECT @@server_id & 255"), CultureInfo.InvariantCulture);
    }

    public List<Finding> Check()
    {
        List<Finding> findings = [];
        foreach (var users in Accounts.GroupBy(one => one.Plugin, one => one.Name).Where(users => IsMissing(users.Key)))
        {
            string enable = users.Key == "mysql_native_password" ? "Put mysql_native_password = ON" : "Load it";
            findings.AddRange(LoginPluginDisabled.IfAny(users, TargetName, users.Key, enable));
        }
        findings.AddRange(MissingPlugin.IfAny(LoadedPlugins.Where(IsMissing), TargetName));
        if (!FoldsNamesAlike)
            findings.Add(TableNameCase.Of());
        if (Target.Minor == 0)
            findings.AddRange(TaggedGtid.IfAny(Executed.Split(':').Skip(1).Where(part => !char.IsAsciiDigit(part[0]))));
        findings.AddRange(Removed(Source, Target).SelectMany(probe => probe.Check(Found)));
        foreach (var tables in ReservedWords.GroupBy(use => use.Word, use => use.Table))
            findings.AddRange(ReservedWord.IfAny(tables, tables.Key));
        foreach ((Probe probe, Version version) in KnownIssues.Between(Source, Target, IsForward))
            findings.AddRange(probe.Check(Found, version));
        if (MapsCollations)
            findings.Add(CollationsChange.Of(TargetName));
        if (ShortUuidsStayLower)
            findings.Add(ShortUuidGoesBack.Of());
        return findings;
    }

    private static IEnumerable<Probe> Removed(Version source, Version target)
    {
        if (target.Major != 8)
            yield break;
        if (target.Minor > 0)
            yield return new(FloatAutoIncrement, FloatCounters);
        if (target.Minor > source.Minor)
            yield return new(NonUniqueForeignKey, LooseKeys);
    }

    private static IEnumerable<(string, string)> FindReservedWords(Session source, Session target) =>
        from word in target.Column(Keywords).Except(source.Column(Keywords))
        // The list's own column 'reserved' is wrong in 8.4.2.
        where !target.TryExecute(MySqlErrorCode.ParseError, $"SELECT 1 AS {word}")
        from table in source.Column($"{ByColumn} AND (UPPER(table_name) = ? OR column_name = ?)", word, word)
        select (word, table);

    private bool IsMissing(string plugin) => !AvailablePlugins.Contains(plugin, StringComparer.OrdinalIgnoreCase);
}

using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>The options that do more than tune a server, by their own names or those of their variables.</summary>
internal static partial class OptionKinds
{
    /// <summary>The option that sets a variable.</summary>
    public static string OptionOf(string variable) =>
        variable switch
        {
            "time_zone" => "default_time_zone",
            ['t', 'x', '_', .. var rest] => $"transaction_{rest}",
            _ => variable,
        };

    /// <summary>Whether the same statements can store or return other values, without an error.</summary>
    public static bool AffectsResults(string name) => Results().IsMatch(OptionOf(name));

    /// <summary>Whether it decides who can log in, and how.</summary>
    public static bool GuardsAccess(string name) => Access().IsMatch(name);

    [GeneratedRegex(
        "^(sql_mode|old_mode|default_time_zone|character_set_(server|filesystem)|collation_server|transaction_isolation"
            + "|autocommit|auto_increment_(increment|offset)|explicit_defaults_for_timestamp|div_precision_increment"
            + "|group_concat_max_len|default_(week_format|regex_flags|storage_engine)|lc_time_names|block_encryption_mode"
            + "|max_recursive_iterations|innodb_ft_(m.._token_size|enable_stopword|server_stopword_table)|ft_m.._word_len"
            + "|ft_stopword_file|ngram_token_size)$"
    )]
    private static partial Regex Results();

    [GeneratedRegex(
        "^(tls_version|ssl_(ca|cert|cipher)|init_connect|default_password_lifetime|max_password_errors|skip_grant_tables"
            + "|password_(history|reuse_interval|require_current)|mandatory_roles|partial_revokes)$"
    )]
    private static partial Regex Access();
}

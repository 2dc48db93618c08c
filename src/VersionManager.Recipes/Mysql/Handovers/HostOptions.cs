using System.Text.RegularExpressions;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Turns the options of a host's server into lines of my.cnf. MySQL's own programs read its files.</summary>
internal static partial class HostOptions
{
    public static readonly Rule MalformedOption = Rule.Refusal(
        "Cannot import the option '{option}'.",
        "Write it as --name=value, on one line."
    );
    public static readonly Rule PasswordOption = Rule.Refusal(
        "The option {name} would put a password into the release.",
        "Remove it."
    );

    /// <summary>The options of the server's files and command line.</summary>
    public static string[] Observe(HostProcess process, Version version)
    {
        string printed = process
            .Account.Command($"{HostServer.ProgramsOf(process.Program)}/my_print_defaults")
            .With(process.Arguments.Where(argument => ChoosesFiles().IsMatch(argument)))
            .With("--show", "mysqld", "server", $"mysqld-{version.ToString(2)}")
            .WithVariable("HOME", Host.Run("getent", "passwd", "--", process.Account.User).Split(':')[5])
            .Text();
        return [.. process.Arguments.Prepend(printed).SelectMany(text => text.Split('\n')).Where(line => line != "")];
    }

    /// <summary>Names only the first problem, because the word after a password's option may be the password.</summary>
    public static Finding[] Check(string[] options)
    {
        foreach (string option in options)
        {
            if (option is not ['-', '-', ..])
                return [MalformedOption.Of(option)];
            if (Secret().IsMatch(NameOf(option)))
                return [PasswordOption.Of(NameOf(option))];
        }
        return [];
    }

    /// <summary>For options that have passed <see cref="Check"/>. It leaves out those that the recipe sets.</summary>
    public static IEnumerable<string> ToLines(string[] options) =>
        from option in options
        where !OfRecipe().IsMatch(NameOf(option))
        // A later version starts without installed plugins and components, until it has the copy.
        let name = (OfPlugin().IsMatch(NameOf(option)) ? "loose_" : "") + NameOf(option)
        select option.Split('=', 2) is [_, var value] ? $"{name} = \"{value.Replace(@"\", @"\\").Replace("\"", "\\\"")}\"" : name;

    /// <summary>Whether a line may differ between a primary and its replicas.</summary>
    public static bool IsOfNode(string line) => OfNode().IsMatch(line);

    /// <summary>The values that a start with these lines gives the variables, as NAME=VALUE.</summary>
    public static List<string> ReadConfigured(Account account, string mysqld, string lines, HostClient client)
    {
        Dictionary<string, string> server = client.Globals("character_set_server", "collation_server");
        string folder = account.Command("mktemp", "-d").Text();
        try
        {
            account.Command("dd", $"of={folder}/my.cnf").Run(RawText.From($"[mysqld]\n{lines}\n"));
            // Its exit status does not matter: a variable that the help lacks is persisted.
            using RunningTool help = account
                .Command(
                    "env",
                    $"--chdir={folder}",
                    mysqld,
                    "--defaults-file=my.cnf",
                    $"--datadir={folder}",
                    "--verbose",
                    "--help"
                )
                .Start();
            help.CloseInput();
            return
            [
                .. ParseHelp(RawText.Decode(help.Output.ReadToEnd())),
                // The help lacks these, which dumps and drivers set for their sessions.
                .. "foreign_key_checks=ON unique_checks=ON sql_notes=ON sql_quote_show_create=ON".Split(' '),
                .. "client connection results".Split(' ').Select(use => $"character_set_{use}={server["character_set_server"]}"),
                $"collation_connection={server["collation_server"]}",
            ];
        }
        finally
        {
            account.Delete(folder);
        }
    }

    /// <summary>Reads the table at the end of mysqld --verbose --help.</summary>
    public static IEnumerable<string> ParseHelp(string help) =>
        from line in help.Split('\n').SkipWhile(line => !line.StartsWith("-----", StringComparison.Ordinal)).Skip(1)
        where line != ""
        let words = line.Split(' ', 2, StringSplitOptions.TrimEntries)
        select (words[0].Replace('-', '_'), words.ElementAtOrDefault(1)) switch
        {
            ("default_time_zone", var zone) => $"time_zone={(zone == "(No default value)" ? "SYSTEM" : zone)}",
            (var name, "TRUE") => $"{name}=ON",
            (var name, "FALSE") => $"{name}=OFF",
            var (name, value) => $"{name}={value}",
        };

    private static string NameOf(string option) => option.Split('=')[0][2..].Replace('-', '_');

    [GeneratedRegex("^--(no-defaults|defaults-)")]
    private static partial Regex ChoosesFiles();

    [GeneratedRegex("(report_password|_pwd)$")]
    private static partial Regex Secret();

    [GeneratedRegex(
        "^(loose_)?(user|basedir|plugin_dir|lc_messages_dir|datadir|tmpdir|socket|pid_file|log_error|daemonize|mysqlx.*"
            + "|defaults_.*|no_defaults|log_bin|log_bin_index|relay_log|relay_log_index)$"
    )]
    private static partial Regex OfRecipe();

    [GeneratedRegex(
        "^(loose_)?(server_id|report_.*|(super_)?read_only|event_scheduler|rpl_semi_sync_.*|auto_increment_offset"
            + "|innodb_buffer_pool_size|sync_binlog|innodb_flush_log_at_trx_commit)( |$)"
    )]
    private static partial Regex OfNode();

    [GeneratedRegex("^(rpl_semi_sync|validate_password|connection_control|clone|audit_log)([_.]|$)")]
    private static partial Regex OfPlugin();
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>Whether the host's mariadb-backup still fits after a switch. It must be of the server's series.</summary>
/// <param name="From">The source's series.</param>
/// <param name="To">The target's.</param>
/// <param name="Release">The target's application and version.</param>
/// <param name="Program">Its own mariadb-backup.</param>
/// <param name="Socket">Its socket.</param>
/// <param name="User">The account that its commands run as.</param>
internal sealed record BackupFacts(Version From, Version To, string Release, string Program, string Socket, string User)
{
    public static readonly Rule BackupNeedsNewProgram = Rule.Warning(
        Harm.None,
        "The mariadb-backup of {series} does not support the new server, even if it reports success.",
        $"Until the host has the new one, run: {FrontEnd.Current.RunInGuest} {{version}} -Node NODE "
            + "-OutFile backup.xb -Command {command}"
    );
    public static readonly Rule BackupJobBreaks = Rule.Warning(
        Harm.Loss,
        "A job backs this server up with the mariadb-backup of {series}. That does not support {target}, but can report success.",
        "Change the job to the new server's own mariadb-backup, or to mariadb-dump, before you accept this."
    );

    // mariadb-backup runs BACKUP STAGE. The recipe's own copies do too.
    private const string Backups = $"""
        SELECT user FROM performance_schema.events_statements_summary_by_user_by_event_name
        WHERE event_name = 'statement/sql/backup' AND count_star > 0 AND user <> '{Server.Account}'
        """;

    /// <summary>Whether mariadb-backup has run since the source's start. A rollback does not ask.</summary>
    public bool HasJob { get; init; }

    public static Finding[] CheckJob(Version from, Version to, bool hasJob) =>
        BackupJobBreaks.When(hasJob && to > from && to.ToString(2) != from.ToString(2), from.ToString(2), to.ToString(2));

    /// <summary>Null for MySQL, and for a server that has no socket on the host, and so no such job.</summary>
    public static BackupFacts? Observe(ServerPair servers) =>
        servers.Dialect.BackupProgram is { } program && Options.SocketPath.Text(servers.Hook) is { } socket
            ? new(
                Version.Parse(servers.Source.Version.ToString(2)),
                Version.Parse(servers.Target.Version.ToString(2)),
                $"{servers.Hook["VM_APPLICATION"]} {servers.Cutover.To}",
                new Options(servers.Hook).Program(program).Program,
                socket,
                Environment.UserName
            )
            {
                HasJob = servers.Cutover.IsForward && servers.Source.Column(Backups) is not [],
            }
            : null;

    public Finding[] Check()
    {
        string[] words = [Program, "--no-defaults", "--backup", "--stream=xbstream", $"--socket={Socket}", $"--user={User}"];
        IEnumerable<string> quoted = words.Append("--target-dir=/tmp").Select(word => $"'{word.Replace("'", "''")}'");
        return To > From ? [.. CheckJob(From, To, HasJob), BackupNeedsNewProgram.Of(From, Release, quoted)] : [];
    }
}

using System.Globalization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Finds what only replication cannot carry, and describes the restart on a copy that does.</summary>
internal sealed class RestartOnCopy(Hook hook, ImportFacts facts, ServerProgram to)
{
    public static readonly Rule OptionRemoved = Rule.Refusal(
        "Version {version} would not start with these options: {names}.",
        "Replace them in the option files, or give them the prefix loose_."
    );

    // Like MariaDbLauncher, this opens no view. The server needs the binary log to recover a trial's copy.
    private const string Conversion = """
        bin=$1 data=$2; shift 2
        work=$(mktemp -d) && chown --reference "$data" "$work" || exit
        "$@" --socket="$work/socket" --pid-file="$work/pid" --skip-networking --skip-grant-tables --skip-slave-start \
            --init-file=/dev/null --event-scheduler=OFF --read-only=OFF --transaction-read-only=OFF --enforce-storage-engine= \
            --innodb-force-primary-key=OFF --skip-log-error --general-log=OFF --slow-query-log=OFF \
            --innodb-buffer-pool-load-at-startup=OFF --innodb-buffer-pool-dump-at-shutdown=OFF 2>"$work/log" &
        server=$!
        run() { program=$1; shift; "$bin/$program" --no-defaults --socket="$work/socket" --skip-ssl --silent "$@" >&2; }
        until run mariadb-admin ping 2>/dev/null; do
            kill -0 $server 2>/dev/null || { grep ERROR "$work/log" >&2; exit 1; }
            sleep .02
        done
        run mariadb-check --skip-write-binlog --all-databases --skip-database=mysql --check-upgrade --auto-repair &&
            run mariadb-upgrade --skip-write-binlog --force --upgrade-system-tables --tmpdir="$work"
        status=$?
        kill $server; wait $server && rm -r "$work" && exit $status
        """;

    private const string CountTables = "SELECT COUNT(*) FROM information_schema.tables WHERE table_type <> 'SYSTEM VIEW'";

    private static readonly Rule[] OfReplication =
    [
        ServerFacts.OtherEngine,
        ServerFacts.TransactionVersioning,
        ServerFacts.MemoryTableTrigger,
        ServerFacts.QuotedSchemaName,
        ServerFacts.StopwordTable,
        ServerFacts.TlsFileName,
        ServerFacts.EncryptedTable,
        ServerFacts.GeneralTablespace,
        ServerFacts.ResourceGroup,
        ServerFacts.ReplicationFilter,
        ServerFacts.BinaryLogFilter,
        UnloggedWrites.UnloggedProgram,
        UnloggedWrites.LogTableNotCopied,
        ImportRules.GtidsOff,
        ImportRules.BindAddress,
        ImportRules.AccountTaken,
        HostOptions.PasswordOption,
    ];

    // The service keeps these ports, this variable and its query logs.
    private static readonly Rule[] OfImport =
    [
        ImportRules.OtherPortsClose,
        ImportRules.VariablesLostAtImport,
        HostRules.LogFileStops,
    ];

    private readonly HostServer _server = facts.Server;
    private readonly HostClient _client = HostClient.Administrator(hook, facts.Server.Client, facts.Server.Socket);

    public static bool IsOfReplication(Finding finding) =>
        OfReplication.Any(rule => rule.Id == finding.Id)
        || (finding.Id == ImportRules.ExternalPathOption.Id && finding.Arguments is ["init_file"]);

    /// <summary>Returns if replication can carry the server.</summary>
    /// <param name="plan">The two versions.</param>
    /// <param name="others">What the upgrade has found apart from the import's rules.</param>
    /// <param name="adapter">Knows the options that the wanted version lacks.</param>
    /// <exception cref="HookException">It cannot. See <see cref="RestartRequest.Choose"/>.</exception>
    public void ChooseIfNeeded(DatabaseUpgradePlan plan, IEnumerable<Finding> others, OptionAdapter adapter)
    {
        Finding[] all = [.. ImportRules.Check(facts, hook.Require("VM_APPLICATION")), .. CheckServer(), .. others];
        Finding[] obstacles =
        [
            .. hook.Consent.Judge(all.Where(IsOfReplication)).Where(each => each.Severity == Severity.Refusal),
        ];
        if (obstacles is [])
            return;
        RestartFacts restart = new Import(hook).ObserveRestart(facts);
        Dictionary<string, string> paths = _client.Globals("pid_file", "log_error", "tmpdir");
        string[] data = [_server.Data, .. facts.LogFolders];
        IEnumerable<string> shared =
            from folder in paths["tmpdir"].Split(':').Append(Path.GetDirectoryName(paths["log_error"])).Concat(facts.Folders)
            where HostFiles.IsFolder(folder) && HostFiles.CanWrite(folder)
            select HostFiles.RealPath(folder);
        string[] removed = [.. facts.Options.Select(option => option.TrimStart('-').Split('=')[0]).Where(adapter.IsRemoved)];
        var request = new RestartRequest(plan, to, Upgrade.Programs, data, obstacles)
        {
            Findings =
            [
                .. all.Where(each => each.Id is not null && !IsOfReplication(each) && OfImport.All(rule => rule.Id != each.Id)),
                .. OptionRemoved.IfAny(removed.Distinct(), to.Version),
                .. RuntimeOptions.VariableResets.IfAny([
                    .. facts.Runtime.Variables.Select(one => one.Name),
                    .. restart.Unsaved(),
                ]),
            ],
            Arguments = DescribePaths,
            NotifySymbol = ProgramChange.NotifySymbolOf(_server.Dialect),
            Shared = [.. shared.Where(folder => folder is not ("/" or "/tmp") && !data.Any(folder.IsAtOrBelow)).Distinct()],
            PidFile = Path.GetFullPath(paths["pid_file"], _server.Data),
            Commands = new()
            {
                Socket = _server.Socket,
                Ready =
                [
                    $"{plan.FromPrograms}/{_server.OnHost.AdminProgram}",
                    "--no-defaults",
                    $"--socket={_server.Socket}",
                    "ping",
                ],
                // MySQL converts its data when it starts.
                Convert = _server.Dialect == Dialect.MariaDb ? DescribeConversion(plan) : null,
            },
            Seconds = EstimateSeconds(),
        };
        throw request.Choose(hook, isPossible: plan.Hosts == 1 && restart.ConnectRetry is null && plan.To > plan.From);
    }

    private IEnumerable<Finding> CheckServer()
    {
        bool converts = _server.Dialect == Dialect.Mysql && Options.ConvertEngines.Text(hook) == "yes";
        Probe[] probes =
        [
            .. ServerFacts
                .ProbesOf(_server.Dialect)
                .Where(probe => OfReplication.Contains(probe.Rule) && !(converts && probe.Rule == ServerFacts.OtherEngine)),
        ];
        Dictionary<string, List<string>> found = Probe.Observe(probes, _client.Column);
        IEnumerable<string> filters = Configuration.Parse(facts.Options).Keys.Intersect(["binlog_do_db", "binlog_ignore_db"]);
        return [.. probes.SelectMany(probe => probe.Check(found)), .. ServerFacts.BinaryLogFilter.IfAny(filters)];
    }

    private string[] DescribePaths() => ProgramChange.DescribePaths(_server, facts.Arguments, to.File);

    private string[] DescribeConversion(DatabaseUpgradePlan plan) =>
        [
            .. (string[])["sh", "-c", Conversion, "convert", plan.ToPrograms, _server.Data],
            to.IsOfSuite ? facts.Program : to.File,
            .. facts.Arguments,
            .. to.IsOfSuite ? [] : DescribePaths(),
            .. ForeignFolders.In([_server.Data]).Select(name => $"--ignore-db-dirs={name}"),
        ];

    // The stop writes the dirty pages, and the conversion opens every table.
    private double EstimateSeconds()
    {
        double tables = double.Parse(_client.Column(CountTables)[0], CultureInfo.InvariantCulture);
        (double seconds, double perTable) = _server.Dialect == Dialect.MariaDb ? (4, 0.003) : (20, 0.01);
        return seconds + tables * perTable + DirtyPages.CountBytes(_client) / 100e6;
    }
}

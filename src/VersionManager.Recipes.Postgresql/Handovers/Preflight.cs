using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Kernel.Processes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Settings;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Runs the switch's check of the databases on the host, with an empty temporary server as the target.</summary>
/// <remarks>The programs of another Debian suite cannot run on the host, so the source's stand in for them.</remarks>
internal sealed class Preflight(
    Hook hook,
    DatabaseUpgradePlan plan,
    ServerProcess process,
    ServerFacts server,
    bool isOfSuite,
    bool staysManaged
)
{
    public static readonly Rule TargetDoesNotStart = Rule.Refusal(
        "PostgreSQL {version} does not start with the server's locale and preloaded libraries: {error}."
    );

    private TimeSpan _initdbTime;

    /// <summary>After <see cref="Run"/>, the method without replication; null if the server cannot have one.</summary>
    public RestartPlan? Restart { get; private set; }

    /// <summary>After <see cref="Run"/>, the variables that spare the new release work for which this job has no use.</summary>
    public Dictionary<string, string> Environment { get; } =
        staysManaged ? [] : new() { [Variable.ReverseReplication.Name] = "no" };

    private bool IsForward => plan.To > plan.From;

    private string Programs => isOfSuite ? plan.FromPrograms : plan.ToPrograms;

    public List<Finding> Run() =>
        HostFiles.WithTemporaryFolder(folder =>
        {
            Options options = Describe(folder);
            using RunningTool scratch = Start(folder);
            try
            {
                Server source = Server.Connect(options, $"{plan.From}", process.Socket, options.Password);
                return Foresee(new(options, source, Server.Connect(options, $"{plan.To}", folder, "")), folder);
            }
            finally
            {
                scratch.Signal(Signals.Quit);
                scratch.WaitFor(TimeSpan.FromSeconds(10));
            }
        });

    private List<Finding> Foresee(ServerPair servers, string folder)
    {
        (Server source, string method) = (servers.Source, servers.Options.CopyMethod);
        var copy = CopyFacts.Observe(servers, isOfSuite ? plan.To.Major * 10000 + plan.To.Minor : null);
        // Unlike the temporary server, a newer version starts its WAL far ahead.
        copy = copy with { HasHigherWalPosition = IsForward };
        string? obstacle = IsForward ? PhysicalCopy.SourceObstacle(source, null, copy) : null;
        // The extensions of a suite may make even a small copy physical.
        long bytes = isOfSuite ? long.MaxValue : BaseBackup.Size(source);
        var survey = new CopySurvey(servers, copy, MethodDecision.Foresee(method, bytes, copy, obstacle));
        var choice = new MethodChoice(servers, survey, _initdbTime);
        List<Finding> findings = method is "auto" or RestartDecision.Option
            ? choice.Run(hasStandbys: plan.Hosts > 1 || process.Patroni is not null, folder)
            : survey.Run(folder);
        Restart = choice.Restart;
        if (!staysManaged && IsForward && survey.Tried is [_, ..] tried)
            Environment[Trial.TriedVariable] = string.Join(',', tried);
        if (method == "physical")
            findings.AddRange(MethodDecision.Upgrade(method, obstacle));
        if (IsForward)
            return findings;
        long timeline = source.Value<long>("SELECT timeline_id::bigint FROM pg_control_checkpoint()");
        (string mode, string command) = (server["archive_mode"], server["archive_command"]);
        return [.. findings, .. SettingsDecision.ArchiveOfDowngrade(mode, command, timeline, source.WalPosition())];
    }

    private Options Describe(string folder) =>
        new(
            hook.With(
                new Dictionary<string, string>(hook.Variables.UnionBy(Environment, pair => pair.Key))
                {
                    ["VM_STATE"] = folder,
                    ["VM_MIGRATE_FROM"] = $"{plan.From}",
                    ["VM_MIGRATE_TO"] = $"{plan.To}",
                    ["VM_VERSION"] = $"{(IsForward ? plan.To : plan.From)}",
                    ["VM_DIRECTION"] = IsForward ? "forward" : "reverse",
                    ["VM_PHASE"] = "check",
                    ["POSTGRES_BIN"] = IsForward ? Programs : plan.FromPrograms,
                    ["POSTGRES_PORT"] = process.Port,
                    ["POSTGRES_USER"] = server.User,
                }
            )
        );

    // Only the service's account can enter the folder, which has the server's only socket.
    private RunningTool Start(string folder)
    {
        Tool Program(string name) => Host.Command($"{Programs}/{name}") with { Folder = folder };
        RunningTool? running = null;
        try
        {
            string[] locale = [.. server.Initdb.Split(' ').Where(word => !word.StartsWith("--wal-", StringComparison.Ordinal))];
            long started = Stopwatch.GetTimestamp();
            Program("initdb").With(["--no-sync", "--auth=trust", $"--username={server.User}", "--pgdata=data", .. locale]).Run();
            _initdbTime = Stopwatch.GetElapsedTime(started);
            string[] settings =
            [
                $"--port={process.Port}",
                "--listen_addresses=",
                $"--unix_socket_directories={folder}",
                "--fsync=off",
                "--shared_buffers=16MB",
                $"--shared_preload_libraries={server["shared_preload_libraries"]}",
            ];
            Tool postgres = Host.Command("setpriv", ["--pdeathsig=QUIT", $"{Programs}/postgres", "-D", "data", .. settings]);
            running = (postgres with { Folder = folder }).Start();
            Tool ready = Program("pg_isready").With("-h", folder, "-p", process.Port, "-U", server.User, "-d", "postgres");
            Waiting.Until(() => running.HasExited || ready.TryText() is not null, TimeSpan.FromMinutes(1), "It does not respond");
            if (running.HasExited)
                running.Wait();
            return running;
        }
        catch (HookException error)
        {
            running?.Dispose();
            throw new HookException($"{TargetDoesNotStart.Of(isOfSuite ? plan.From : plan.To, error.Message.TrimEnd('.'))}");
        }
    }
}

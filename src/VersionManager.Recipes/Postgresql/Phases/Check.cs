using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>
/// Names everything that cannot be copied, or else what will differ and what will lengthen the pause. Leaves no change.
/// </summary>
internal sealed partial class Check(ServerPair servers)
{
    private readonly Hook _hook = servers.Hook;
    private readonly Cutover _cutover = servers.Cutover;
    private readonly Replication _replication = new(servers);

    // Lines of "problem|TEXT", "warning|TEXT" and "note|TEXT".
    private readonly List<string> _findings = [];

    // The copy of Switch-AppVersion -CopyOnly, which has taken its disk space already.
    private readonly CopyPlan? _finished = servers.Hook["VM_CUTOVER_ID"] is null ? null : CopyPlan.Load(servers);

    public void Run()
    {
        servers.Options.Validate();
        using IDisposable staging = ServerPair.Lock();
        foreach (
            (Server server, int oldest) in new[]
            {
                (servers.Source, _cutover.IsForward ? 12 : 15),
                (servers.Target, _cutover.IsForward ? 15 : 12),
            }
        )
        {
            if (server.Major < oldest)
                throw new HookException(
                    $"Version {server.Version} is PostgreSQL {server.Major}. The recipe upgrades 12 or newer to 15 or newer."
                );
        }
        Pooler.Control(servers.Options, "check");

        CopyMethod? method = servers.Source.IsStandby || servers.Target.IsStandby ? CheckStandby() : CheckPrimary();
        _findings.AddRange([.. new PatroniCheck(servers).Run(), .. new ConsumerCheck(servers).Run()]);
        // The last line is truncated for display, so the hook's output also lists the findings.
        foreach (string line in _findings)
            _hook.Print(line.Split('|', 2) is ["warning", string text] ? $"warning: {text}" : line);
        if (Summarize("problem") is { Length: > 0 } problems)
            throw new HookException($"Cannot copy version {_cutover.From} to {_cutover.To}: {problems}.");
        if (_finished is null && method is CopyMethod.Logical or CopyMethod.Physical)
            new Trial(servers, isLogical: method == CopyMethod.Logical).Run();
        _hook.Print($"{Summarize("note")}.");
    }

    private CopyMethod? CheckStandby()
    {
        (string from, string to) = (_cutover.From, _cutover.To);
        if (_cutover.IsForward && !servers.Source.IsStandby)
        {
            _findings.Add($"warning|Version {to} is a standby here, so its settings are compared only during the switch.");
            _findings.Add($"note|Promotes version {to}, checks it, and replaces its data");
            return null;
        }
        string? problem =
            !servers.Source.IsStandby ? $"the target is a standby, and the source a primary ({RoleRemedy()})"
            : _cutover.Members.Length < 2 ? "the source is a standby (make its primary a member of a clustered application)"
            : !Standby.IsStreaming(servers.Source) ? $"the standby of version {from} does not stream from its primary"
            : _cutover.IsForward ? BaseBackup.Obstacle(servers.Options)
            : !servers.Target.IsStandby ? $"the source is a standby, and the target a primary ({RoleRemedy()})"
            : !Standby.IsStreaming(servers.Target)
                ? $"the standby of version {to} does not stream from its primary ({PatroniCommand("reinit") ?? "rebuild it"})"
            : null;
        if (problem is not null)
        {
            _findings.Add($"problem|{problem}");
            return null;
        }
        long needed = _cutover.IsForward && _finished is null ? BaseBackup.Size(servers.Source) * 11 / 10 : 0;
        if (servers.FreeBytes(servers.Target) is long free && free < needed)
            _findings.Add($"problem|the copy needs {CopyMeter.Size(needed)}, but only {CopyMeter.Size(free)} are free");
        Add(ReplicationCheck());
        _findings.Add(
            _cutover.IsForward && _finished is null
                ? "note|Builds each standby from the new primary"
                : "note|Each standby follows its primary"
        );
        return CopyMethod.Standby;
    }

    private string RoleRemedy() =>
        $"{PatroniCommand("switchover") ?? "fail over"} until both versions have their primary on the same node";

    private string? PatroniCommand(string command) =>
        new PatroniCluster(servers).IsUsed
            ? $"run patronictl -c {Patroni.ConfigurationFile} {command} with Invoke-VmGuest in version {_cutover.To}"
            : null;

    private CopyMethod CheckPrimary()
    {
        (Server source, Server target) = (servers.Source, servers.Target);
        CopyMethod method = ChooseMethod();
        var decision = new CopyDecision(_replication.Facts, method);
        _findings.AddRange(decision.Findings());
        if (_cutover.IsForward && !_cutover.IsShadow)
            _findings.Add(DescribeRollback(decision));
        string facts = RawText.Decode(target.Psql().Scripts("describe-target").Run());
        Tool server = source
            .Psql()
            .WithVariable("TARGET_FACTS", facts)
            .Set("free_bytes", servers.FreeBytes(target))
            .Set("method", _finished is not null ? "finished" : method.ToString().ToLowerInvariant())
            .Scripts("check-server");
        List<Func<string>> checks =
        [
            () => server.Run(),
            ReplicationCheck,
            HostClientCheck,
            () => RawText.From(new Archiving(servers).Check()),
            () => new SettingsComparison(servers).Findings(method == CopyMethod.Physical && _finished is null),
            // A follower has the same templates, or it would not be usable.
            .. source
                .Databases()
                .Where(database => !database.IsTemplate || method != CopyMethod.Followed)
                .Select(database => (Func<string>)(() => CheckDatabase(database, facts, method))),
        ];
        string[] results = new string[checks.Count];
        Concurrently.ForEach([.. checks.Index()], 3, check => results[check.Index] = check.Item());
        List<string> chosen = [.. _findings];
        _findings.Clear();
        Array.ForEach(results, Add);
        _findings.AddRange(chosen);
        _findings.AddRange(
            source.UnreachableDatabases().Select(d => $"problem|database {d.Name} has a name that is not UTF-8 (rename it)")
        );
        return method;
    }

    private CopyMethod ChooseMethod()
    {
        var reverse = new ReverseReplication(servers);
        if (!_cutover.IsForward)
        {
            FollowState? usable = reverse.Usable(out string? warning);
            if (warning is not null)
                _findings.Add($"warning|{warning.ReplaceLineEndings(" ")}");
            return usable is null ? CopyMethod.Logical : CopyMethod.Followed;
        }
        if (_finished is not null)
            return _finished.Method;
        if (new PhysicalCopy(servers, _replication).IsChosen(out string? slower))
            return CopyMethod.Physical;
        if (slower is not null)
            _findings.Add($"warning|The copy is a dump and restore, which is slower than pg_upgrade, because {slower}.");
        return CopyMethod.Logical;
    }

    private string DescribeRollback(CopyDecision decision) =>
        new ReverseReplication(servers).Obstacle() is string obstacle
            ? $"note|a rollback will copy everything, because {obstacle}"
        : decision.ReverseObstacle() is string bug ? $"warning|A rollback will copy everything, because {bug}."
        : $"note|version {_cutover.From} will follow by reverse replication";

    private string ReplicationCheck() =>
        _cutover.IsShadow
            ? ""
            : servers
                .Source.Psql()
                .Set("members", _cutover.Members.Length > 1 ? string.Join(',', _cutover.Members) : "")
                .Scripts("check-replicas")
                .Run();

    private string CheckDatabase(Database database, string facts, CopyMethod method) =>
        servers
            .Source.Psql(database.Name)
            .WithVariable("TARGET_FACTS", facts)
            .Set("limit_mb", servers.Options.PauseCopyMegabytes)
            .Set("schema", "pg_temp")
            .Set("method", method)
            .Set("avoided", CopyDecision.Literal(new CopyDecision(_replication.Facts, method).Avoided()))
            .Scripts("tables", "check-database", "check-expressions")
            .Run();

    // Debian's pg_dump has the version of the host's own cluster, and refuses a newer server.
    private string HostClientCheck()
    {
        Options options = servers.Options;
        int major = servers.Target.Major;
        string? program = ((string[])["/usr/local/bin/pg_dump", "/usr/bin/pg_dump"]).FirstOrDefault(Libc.IsExecutable);
        if (
            options.HostSockets is not [string socket, ..]
            || _cutover.IsShadow
            || major <= servers.Source.Major
            || program is null
        )
            return "";
        try
        {
            Tool dump = options.Program(program, "--version");
            string version = (dump with { Variables = dump.Variables.Clear() })
                .WithVariable("PATH", "/usr/local/bin:/usr/bin")
                .Run();
            if (!int.TryParse(MajorVersion().Match(version).Groups[1].Value, out int client) || client >= major)
                return "";
            return RawText.From(
                $"warning|The host's pg_dump and pg_basebackup are version {client}, and will refuse this server. Have backup "
                    + $"jobs run {options.Bin}/pg_dump -h {socket}. Or, on Debian, install postgresql-client-{major} and put "
                    + $"'* * {major} {socket}:{options.Port} *' into /etc/postgresql-common/user_clusters."
            );
        }
        catch (HookException)
        {
            return "";
        }
    }

    private void Add(string output) =>
        _findings.AddRange(RawText.Decode(output).Split('\n', StringSplitOptions.RemoveEmptyEntries));

    private string Summarize(string kind) =>
        string.Join(
            "; ",
            _findings.Select(line => line.Split('|', 2)).Where(parts => parts[0] == kind).Select(parts => parts[^1])
        );

    [GeneratedRegex(@"\) ([0-9]+)")]
    private static partial Regex MajorVersion();
}

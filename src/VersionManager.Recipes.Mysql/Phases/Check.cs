using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The check hook: names what cannot be copied, and what will change.</summary>
internal sealed class Check(ServerPair servers)
{
    public Decision Run(CopyHistory history)
    {
        DateTime started = File.GetLastWriteTimeUtc(servers.TargetState.Started);
        try
        {
            return Decide(history);
        }
        catch (HookException error) when (Server.IsDenial(error))
        {
            // The target has just applied the restore of a dump, after the accounts were repaired.
            servers.Dispose();
            return Decide(history);
        }
        catch (Exception error) when (Hook.IsExpected(error) && !servers.Cutover.RunsInTarget && MayHaveRestarted())
        {
            servers.Dispose();
            Waiting.Until(TargetResponds, TimeSpan.FromMinutes(2), $"Version {servers.Cutover.To} accepts no connection");
            return Decide(history);
        }

        // A rebuild restarts the older server. So does a replica that was imported without GTIDs, when it starts to follow.
        bool MayHaveRestarted() =>
            File.Exists(servers.TargetState.Login)
            && (
                new DataExchange(servers.TargetState).IsUnderWay
                || File.Exists(servers.TargetState.RestartDue)
                || File.GetLastWriteTimeUtc(servers.TargetState.Started) != started
            );
    }

    /// <summary>The part of the check that the follow hook repeats. It reads no table's rows.</summary>
    public SwitchFacts Inspect(CopyHistory history)
    {
        Hook hook = servers.Hook;
        // An invalid value must not wait for the phase that uses it.
        Options.ConvertJson.Text(hook);
        Options.CopyMethod.Text(hook);
        int seconds = Options.LockSeconds.Number(hook);
        Options.CopyRate.Number(hook);
        Options.VerifyRate.Number(hook);
        List<Finding> findings =
        [
            .. ServerFacts.Observe(servers.Source, isSource: true, EngineConversion.IsAllowed(servers) ? seconds : null).Check(),
            .. ServerFacts.Observe(servers.Target, isSource: false).Check(),
            .. Configuration.Check(servers.Source.Persisted),
            .. VersionFacts.Observe(servers).Check(),
            .. RoleFacts.Observe(servers.Source, servers.Cutover.Members).Check(),
            .. StoredPrograms.Check(servers),
            .. SwitchFacts.CheckRecipe(servers.Cutover.To, servers.TargetState),
        ];
        if (findings.Exists(PreventsOtherChecks))
            return new(findings);
        findings.AddRange(SettingFacts.Observe(servers).Check(servers.Source.Column("SELECT name FROM mysql.plugin")));
        findings.AddRange(BackupFacts.Observe(servers)?.Check() ?? []);
        string? reason = FindReasonToCopy(history);
        if (servers.Cutover.IsForward || history.Copied is not null)
            return new(findings, reason);
        findings.AddRange(new FollowerDisk(servers).Check(catchesUp: reason is null));
        return new(findings, reason, reason is null ? SwitchFacts.FindDelay(servers) : null);
    }

    private Decision Decide(CopyHistory history)
    {
        Hook hook = servers.Hook;
        SwitchFacts.CheckRecipe(servers.Cutover.To, servers.TargetState).Require();
        if (!servers.Cutover.IsForward)
            SwitchFacts.CheckResponse(servers.Cutover.To, servers.TargetServer.IsFrozen()).Require();
        servers.RepairAccounts();
        StartRules.CheckKinds(servers.Source.Dialect, servers.Target.Dialect).Require();
        SwitchFacts facts = Inspect(history);
        List<Finding> findings = [.. facts.Check()];
        if (findings.Exists(PreventsOtherChecks))
            findings.Require();
        var copy = CopyFacts.Observe(servers, facts.ReasonToCopy);
        // This reads all such columns. In a follower, the comparison finds the value, and the driver then decides again.
        if (copy.Method != CopyMethod.Followed)
            findings.AddRange(LateTimestamps.Check(servers.Target.Name, LateTimestamps.Find(servers)));
        if (servers.Cutover.IsForward)
            findings.AddRange(UnloggedWrites.Check(hook, query => servers.Source.Column(query)));
        hook.Report(Clients());
        return new(history.Copied ?? copy.Method, [.. copy.Describe(), .. findings, .. copy.Check()]);
    }

    // They need the binary log, the Performance Schema, and GTIDs that both servers can read.
    private static bool PreventsOtherChecks(Finding finding) =>
        finding.Id == ServerFacts.RequiredSettings.Id || finding.Id == VersionFacts.TaggedGtid.Id;

    private string? FindReasonToCopy(CopyHistory history)
    {
        if (history.Copied is not null)
            return null;
        if (history.SetbackOf(CopyMethod.Followed) is { } setback)
            return setback.Reason;
        if (Options.FullCopy.Text(servers.Hook) == "yes")
            return "MYSQL_FULL_COPY is set.";
        if (UnloggedWrites.FindPrograms(servers.Hook, query => servers.Source.Column(query)) is [_, ..] programs)
            return $"Replication can have missed the writes of {Names.List(programs)}, because of sql_log_bin.";
        return Precopy.FindReasonToCopy(servers) ?? Ledger.Load(servers).DescribeDifferences();
    }

    // Without performance_schema, which MariaDB has off by default, only the user is known.
    // A join in the server would take quadratic time.
    private IEnumerable<Client> Clients() =>
        from row in servers.Source.Rows(
            $"""
            SELECT ID, HOST, USER FROM information_schema.PROCESSLIST
            WHERE COMMAND NOT LIKE 'Binlog Dump%' AND COMMAND <> 'Daemon' AND USER NOT IN ('{Server.Account}', 'system user')
            """
        )
        join name in servers.Source.Rows(
            """
            SELECT PROCESSLIST_ID, COALESCE(ATTR_VALUE, '') FROM performance_schema.session_connect_attrs
            WHERE ATTR_NAME IN ('program_name', '_client_name') ORDER BY ATTR_NAME = '_client_name'
            """
        )
            on row[0] equals name[0]
            into names
        select new Client(Client.AddressOf(row[1]), Client.NameOf(names.FirstOrDefault()?[1], row[2]));

    private bool TargetResponds()
    {
        try
        {
            return servers.Target.Value("SELECT 1") == "1" && File.Exists(servers.TargetState.Started);
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            servers.Dispose();
            return false;
        }
    }
}

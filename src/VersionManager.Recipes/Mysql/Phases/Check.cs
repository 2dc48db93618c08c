using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The check hook: names what cannot be copied, and what will change.</summary>
internal sealed class Check(ServerPair servers)
{
    public Decision Run()
    {
        Hook hook = servers.Hook;
        // A replica that was imported without GTIDs restarts once when it starts to follow.
        if (!servers.Cutover.RunsInTarget && servers.Cutover.Members.Length > 1)
            Waiting.Until(TargetResponds, TimeSpan.FromMinutes(2), $"Version {servers.Cutover.To} accepts no connection");
        hook.Report(StartRules.CheckKinds(servers.Source.Dialect, servers.Target.Dialect));
        hook.Report(Clients());
        // An invalid value must not wait for the phase that uses it.
        Options.ConvertJson.Text(hook);
        int seconds = Options.LockSeconds.Number(hook);
        Options.CopyRate.Number(hook);
        Options.VerifyRate.Number(hook);
        hook.Report([
            .. ServerFacts.Observe(servers.Source, isSource: true, EngineConversion.IsAllowed(servers) ? seconds : null).Check(),
            .. ServerFacts.Observe(servers.Target, isSource: false).Check(),
            .. Configuration.Check(servers.Source.Persisted),
            .. VersionFacts.Observe(servers).Check(),
            .. RoleFacts.Observe(servers.Source, servers.Cutover.Members).Check(),
        ]);
        hook.Report(SettingFacts.Observe(servers).Check(servers.Source.Column("SELECT name FROM mysql.plugin")));
        string? reason = Precopy.FindReasonToCopy(servers) ?? Ledger.Load(servers).DescribeDifferences();
        if (reason is not null)
            hook.Report(LateTimestamps.Check(servers.Target.Name, LateTimestamps.Find(servers)));
        var copy = CopyFacts.Observe(servers, reason, reason is null ? null : PhysicalCopy.For(servers).FindObstacle());
        CopyMethod full = copy.Copy?.Obstacle is null ? CopyMethod.Physical : CopyMethod.Logical;
        return new(
            reason is null ? CopyMethod.Followed : full,
            [.. copy.Check(), .. BackupFacts.Observe(servers)?.Check() ?? [], Finding.Note(copy.Describe())]
        );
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
            return servers.Target.Value("SELECT 1") == "1";
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            servers.Dispose();
            return false;
        }
    }
}

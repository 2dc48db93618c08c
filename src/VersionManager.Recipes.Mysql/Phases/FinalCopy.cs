using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The work in the pause. It runs in the supervising process, whose connections are already open.</summary>
internal sealed class FinalCopy(ServerPair servers, CancellationToken killed)
{
    private readonly bool _isReplica = Role.Load(servers.TargetState).IsReplica;

    /// <summary>Fails unless the source still has the role that the target got at the start of the pre-copy.</summary>
    public static void AssertRole(ServerPair servers)
    {
        Dictionary<string, string> now = new(servers.SourceRole.Values) { ["primary"] = Channel.ToPrimary(servers.Source).Peer };
        string[] changes =
        [
            .. now.Except(Role.Load(servers.TargetState).Values).Select(pair => $"{pair.Key} is now '{pair.Value}'"),
        ];
        if (changes.Length > 0)
            throw new HookException($"The server's role has changed during the copy: {string.Join(", ", changes)}.");
    }

    /// <summary>Does beforehand what would otherwise take long in the pause.</summary>
    public void Prepare()
    {
        const string Plugins = VersionFacts.AddedPlugins;
        if (servers.Source.Column(Plugins).Except(servers.Target.Column(Plugins)).ToList() is [_, ..] missing)
            throw new HookException($"{servers.Target.Name} could not load these plugins: {Names.List(missing)}.");
        Settings.CarryChanges(servers);
        Unreplicated.Copy(servers.Source, servers.Target);
        Flush();
        if (_isReplica)
            OpenPrimary().Dispose();
    }

    public void Run()
    {
        AssertRole(servers);
        Settings.CarryChanges(servers);
        Channel.OfCopy(servers).Await(servers.Source.Executed, killed);
        Unreplicated.Copy(servers.Source, servers.Target);
        long last = LogNumbers.Current(servers.Source);
        if (servers.Cutover.RunsInTarget)
            servers.Hook.Report(new LogNumbers(servers.TargetState, servers.Target).ContinueAfter(last));
        else
            servers.TargetState.Send(ManagerCommands.ContinueLog, servers.Hook.With(ManagerCommands.LogNumber, $"{last}"));
    }

    /// <summary>Runs when every member has completed the final copy, so the primaries of both versions are equal.</summary>
    public void Verify()
    {
        if (servers.Cutover.IsShadow)
            return;
        if (_isReplica)
        {
            using Session primary = OpenPrimary();
            var channel = Channel.ToPrimary(servers.Target);
            channel.Await(primary.Executed, killed);
            channel.AssertRunning();
        }
        else if (servers.Source.Lacks(servers.Target.Executed) is [_, ..] extra)
            throw new HookException($"{servers.Target.Name} has transactions of its own: {extra}.");
        if (!Fence.IsRaised(servers.Source) || servers.Target.Lacks(servers.Source.Executed) != "")
            throw new HookException($"{servers.Source.Name} still accepts writes. Has another program made it writable?");
        Compare();
        if (ShortUuids.WouldGoBack(servers))
            throw new HookException(
                $"UUID_SHORT() would go back in version {servers.Cutover.To}. Switch again, which restarts it."
            );
        Flush();
    }

    /// <summary>Compares the latest writes while other members are still copying, so that they do not add to the pause.</summary>
    public static void KeepUp(Hook hook, CancellationToken stopped)
    {
        while (!stopped.WaitHandle.WaitOne(TimeSpan.FromSeconds(1)))
        {
            try
            {
                using var servers = new ServerPair(hook, isPooled: true);
                using var verifier = new Verifier(servers, Channel.OfCopy(servers), stopped);
                verifier.KeepUp();
            }
            catch (Exception error) when (Hook.IsExpected(error) || error is OperationCanceledException)
            {
                // The pause compares the same rows, and reports a lasting failure.
            }
        }
    }

    private void Compare()
    {
        using var verifier = new Verifier(servers, Channel.OfCopy(servers), killed);
        servers.Hook.Report(verifier.Finish());
        if (verifier.Problem is string problem)
            throw new HookException($"{problem} The next switch copies everything.");
        if (!verifier.IsFinished)
        {
            string[] tables = [.. verifier.Ledger.Tables.Values.Where(one => !one.IsVerified).Select(one => $"{one.Table}")];
            throw new HookException(
                tables.Length == 0
                    ? $"{servers.Source.Name} was still changing in the pause. Switch again."
                    : $"After a schema change, or a write to {servers.Cutover.To} or its restart, there is more to compare than "
                        + $"fits into the pause: {Names.List(tables)}. Switch again."
            );
        }
        if (verifier.Ledger.Tables.Values.Any(table => table.Doubt != Doubt.None))
            new UnloggedWrites(servers).AssertNone();
    }

    private Session OpenPrimary() => Channel.OpenPrimary(servers.Source, servers.SourceState.Data, isPooled: true);

    private void Flush()
    {
        if (servers.Target.Value("SELECT @@sync_binlog = 1 AND @@innodb_flush_log_at_trx_commit = 1") != "1")
            servers.Target.Execute("FLUSH LOCAL ENGINE LOGS, BINARY LOGS");
    }
}

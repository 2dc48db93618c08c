using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// Streaming standbys. Each version reaches only itself, so the source's primary_conninfo leads this guest to the newer version's
/// server on the same host.
/// </summary>
internal sealed class Standby(ServerPair servers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private readonly PatroniCluster _patroni = new(servers);

    // A slot without a position retains nothing, and a standby can see it with its own credentials.
    public string ReadySlot => $"vmproxy_cutover_{servers.Cutover.Id}_ready";

    // Retains the WAL for a standby without a slot of its own, until it streams.
    private string SeedSlot => $"vmproxy_cutover_{servers.Cutover.Id}_{servers.Hook.Require("VM_ADDRESS").Replace('.', '_')}";

    /// <summary>The application names of the standbys that stream from a server.</summary>
    public static List<string> Of(Session session, bool onlyInSync = false, string position = "0/0") =>
        session.Query(
            """
            SELECT application_name FROM pg_stat_get_wal_senders() JOIN pg_stat_get_activity(NULL) USING (pid)
            WHERE datid IS NULL AND application_name !~ '^(vmproxy_cutover|pg_basebackup$)'
                AND (NOT $1 OR (replay_lsn >= $2::pg_lsn AND flush_lsn >= $2::pg_lsn))
            """,
            row => row.GetString(0),
            onlyInSync,
            position
        );

    /// <summary>How many standbys can acknowledge a commit.</summary>
    public static long Synchronous(Session primary) =>
        primary.Value<long>(
            """
            SELECT count(*) FROM pg_stat_replication
            WHERE sync_state IN ('sync', 'quorum') AND application_name !~ '^vmproxy_cutover'
            """
        );

    public static bool IsStreaming(Server server) =>
        server.Value<bool>("SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')");

    /// <summary>
    /// Waits until the standbys have everything that their primary has committed, so that their readers see it.
    /// </summary>
    public static void AwaitReplay(Session primary, List<string> names, CancellationToken killed)
    {
        string position = primary.Value<string>("SELECT pg_current_wal_flush_lsn()::text");
        while (Missing(names, Of(primary, onlyInSync: true, position)).Count > 0)
        {
            if (Missing(names, Of(primary)) is [string name, ..])
            {
                throw new HookException(
                    $"No standby named '{name}' streams from the target. Each must keep its name: set application_name in its "
                        + "primary_conninfo."
                );
            }
            killed.ThrowIfCancellationRequested();
            Thread.Sleep(1);
        }
    }

    /// <summary>Tells the standbys of the target that they can copy it.</summary>
    public void Announce() =>
        servers.Target.Execute(
            """
            SELECT pg_create_physical_replication_slot($1::name)
            WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $1::name)
            """,
            ReadySlot
        );

    /// <summary>
    /// Waits until the target's standbys are built and have caught up. If a member's own pre-copy fails, the cutover aborts.
    /// </summary>
    public void AwaitAll(int count)
    {
        servers.Hook.Begin(0.96, "Waiting for the standbys");
        using Session primary = servers.Target.Open();
        Waiting.Until(() => Of(primary, onlyInSync: true).Count >= count, TimeSpan.MaxValue, "");
        string position = primary.Value<string>("SELECT pg_current_wal_flush_lsn()::text");
        Waiting.Until(() => Of(primary, onlyInSync: true, position).Count >= Of(primary).Count, TimeSpan.MaxValue, "");
    }

    /// <summary>Makes the target a standby like the source. In a rollback it still is one.</summary>
    public void Seed()
    {
        if (servers.Cutover.IsForward && !_patroni.HasJoined)
        {
            _patroni.Leave();
            Tool psql = Upstream("psql", "-XAtq");
            AwaitUpstream(psql);
            string system = psql.With("--command=IDENTIFY_SYSTEM").Run().Split('|')[0];
            if (system != servers.Target.SystemIdentifier() || !IsStreaming(servers.Target))
                Rebuild(psql);
            if (_patroni.IsUsed)
                _patroni.Join(RawText.Decode(psql.With("--command=SHOW cluster_name").Run()).TrimEnd('\n'));
        }
        servers.Hook.Begin(0.9, "Waiting for the standby to stream");
        Waiting.Until(
            () => IsStreaming(servers.Target),
            Timeout,
            $"Version {servers.Cutover.To} does not stream from its primary"
        );
        if (!servers.Cutover.IsForward)
            return;
        DropSlot(Upstream("psql", "-XAtq"), SeedSlot);
        Announce();
    }

    // Slot names have only lower-case letters, digits and underscores.
    private static bool HasSlot(Tool psql, string slot) =>
        psql.With($"--command=READ_REPLICATION_SLOT \"{slot}\"").Run().StartsWith("physical", StringComparison.Ordinal);

    private static void DropSlot(Tool psql, string slot)
    {
        if (HasSlot(psql, slot))
            psql.With($"--command=DROP_REPLICATION_SLOT \"{slot}\"").Run();
    }

    private static List<string> Missing(List<string> wanted, List<string> present) =>
        [.. wanted.Where(name => !present.Remove(name))];

    private string Setting(string name) => servers.Source.Value<string>("SELECT current_setting($1)", name);

    // The password stays off the command line.
    private Tool Upstream(string program, params string[] arguments)
    {
        List<(string Name, string Value)> pairs;
        try
        {
            pairs = ConnectionInfo.Parse(Setting("primary_conninfo"));
        }
        catch (FormatException error)
        {
            throw new HookException($"Cannot read primary_conninfo. {error.Message}");
        }
        string connection = ConnectionInfo.Format([
            .. pairs.Where(pair => pair.Name is not ("password" or "replication" or "dbname")),
            ("application_name", servers.Options.ApplicationName),
            ("replication", "true"),
            // The name that a standby looks up in its password file.
            ("dbname", "replication"),
        ]);
        return servers
            .Options.Client(program, [.. arguments, "--no-password", $"--dbname={connection}"])
            .WithVariable(
                "PGPASSWORD",
                pairs.LastOrDefault(pair => pair.Name == "password").Value
                    ?? _patroni.ReplicationPassword
                    ?? servers.Hook["PGPASSWORD"]
                    ?? ""
            );
    }

    // Until the primary has the source's roles, the login fails. If its own pre-copy fails, the cutover aborts.
    private void AwaitUpstream(Tool psql)
    {
        servers.Hook.Activity = "Waiting for the primary's copy";
        for (string state = ""; ; Thread.Sleep(500))
        {
            servers.Hook.Progress(0.02, servers.Hook.Activity + state);
            try
            {
                if (HasSlot(psql, ReadySlot))
                    return;
                state = "";
            }
            catch (HookException error)
            {
                state = $" ({error.Message})";
            }
        }
    }

    private void Rebuild(Tool psql)
    {
        var swap = new DataSwap(servers.Options.Data);
        servers.Hook.Begin(0.05, "Taking a base backup of the new primary");
        BaseBackup.Clear(servers, servers.Cutover.Id);
        // pg_basebackup creates a slot only after its checkpoint. By then, another standby's checkpoint may have removed the WAL.
        string slot = Setting("primary_slot_name") is { Length: > 0 } own ? own : SeedSlot;
        DropSlot(psql, slot);
        psql.With($"--command=CREATE_REPLICATION_SLOT \"{slot}\" PHYSICAL (RESERVE_WAL)").Run();
        BaseBackup.Take(servers, Upstream("pg_basebackup", $"--slot={slot}"), swap.Copy);

        // The standby keeps its own ALTER SYSTEM settings, and not those of the primary.
        string known = servers.Target.Value<string>("SELECT string_agg(lower(name), ',') FROM pg_settings");
        string settings = servers
            .Source.Psql()
            .Set("known", known)
            .Set("has_patroni", _patroni.IsUsed)
            .Scripts("export-standby")
            .Run();
        RawText.WriteFile(Path.Join(swap.Copy, "postgresql.auto.conf"), settings);
        RawText.WriteFile(Path.Join(swap.Copy, "standby.signal"), "");
        Fence.Raise(servers.Options);
        BaseBackup.Install(servers);
    }
}

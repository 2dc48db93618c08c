using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Observes logical slots for <see cref="ConsumerDecision"/>.</summary>
internal sealed class ConsumerCheck(ServerPair servers)
{
    public Finding[] Run()
    {
        // The pre-copy promotes such a target, and checks again.
        if (servers.Target.IsStandby && !servers.Source.IsStandby)
            return [];
        using Session source = servers.Source.Open();
        return [.. ConsumerSlot.Read(source).Where(slot => !slot.IsSynced).SelectMany(Check)];
    }

    public ConsumerFacts Observe(ConsumerSlot slot)
    {
        if (servers.Source.IsStandby)
            return new(slot, 0, 0) { IsOnStandby = true };
        var facts = new ConsumerFacts(slot, servers.Source.WalPosition(), servers.Target.WalPosition())
        {
            IsManagedByPatroni =
                new PatroniCluster(servers).IsUsed
                && !PatroniCluster.Ignores(
                    PatroniCluster.ConfigurationOf(servers.Source),
                    ("type", "logical"),
                    ("plugin", slot.Plugin)
                ),
        };
        // The query opens every table.
        if (servers.Options.Accepts(slot.Name) || ConsumerDecision.Obstacle(servers.Request, facts) is not [])
            return facts;
        const string Unstreamed = """
            SELECT string_agg(relation::text, ', ') FROM pg_temp.user_relations u JOIN pg_class c ON c.oid = relation
            WHERE u.relkind = 'r' AND c.relpersistence = 'p' AND pg_temp.replication_obstacle(relation) IS NOT NULL
            """;
        string tables = Psql(slot).Set("schema", "pg_temp").Scripts("tables").With("-c", Unstreamed).Run();
        return facts with { Unstreamed = RawText.Decode(tables).Trim() };
    }

    private Finding[] Check(ConsumerSlot slot)
    {
        const string AllTables = "SELECT 1 FROM pg_publication WHERE puballtables";
        if (!servers.MovesClients)
            return ConsumerDecision.Rehearsal(servers.Request, slot, Psql(slot).With("-c", AllTables).Run().Length > 0);
        ConsumerFacts facts = Observe(slot);
        if (!facts.IsOnStandby)
        {
            bool isBlocked = servers.Target.Value<bool>("SELECT EXISTS (SELECT FROM pg_prepared_xacts)");
            facts = facts with { IsBlocked = isBlocked, PluginError = isBlocked ? null : TryPlugin(slot) };
        }
        return ConsumerDecision.Findings(servers.Request, facts);
    }

    // The target may lack the plugin, or its output_plugin_libraries may.
    private string? TryPlugin(ConsumerSlot slot)
    {
        const string Copied = """
            SELECT setting FROM pg_settings WHERE name = 'output_plugin_libraries' AND sourcefile ~ '/postgresql\.auto\.conf$'
            """;
        using Session source = servers.Source.Open();
        using Session target = servers.Target.Open();
        try
        {
            // The target gets this ALTER SYSTEM setting before it gets the slot.
            foreach (string allowed in source.Query(Copied, row => row.GetString(0)))
                target.Execute(
                    "SELECT set_config(name, $1, false) FROM pg_settings WHERE name = 'output_plugin_libraries'",
                    allowed
                );
            target.Execute(
                "SELECT pg_drop_replication_slot(slot_name) FROM pg_create_logical_replication_slot($1::name, $2::name, true)",
                $"vmproxy_cutover_probe_{Guid.NewGuid():N}",
                slot.Plugin
            );
            return null;
        }
        catch (HookException error)
        {
            return error.Message;
        }
    }

    private Tool Psql(ConsumerSlot slot) =>
        servers.Source.Psql(servers.Source.Databases().Find(database => database.Oid == slot.Database)?.Name);
}

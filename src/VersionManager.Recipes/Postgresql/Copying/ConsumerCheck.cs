using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Decides whether the consumer of a logical slot can go on after the switch, and under which name.</summary>
internal sealed class ConsumerCheck(ServerPair servers)
{
    private const string Accept = "name the slot in POSTGRES_ACCEPT_CHANGES";

    /// <summary>Lines of "problem|TEXT" and "warning|TEXT".</summary>
    public IEnumerable<string> Run()
    {
        // The pre-copy promotes such a target, and checks again.
        if (servers.Target.IsStandby && !servers.Source.IsStandby)
            yield break;
        using Session source = servers.Source.Open();
        foreach (ConsumerSlot slot in ConsumerSlot.Read(source).Where(slot => !slot.IsSynced))
        {
            string?[] problems = servers.Cutover.IsShadow
                ? [FindShadowProblem(slot)]
                : [FindProblem(slot), servers.Source.IsStandby ? null : TryPlugin(slot)];
            if (string.Join(", and ", problems.OfType<string>()) is [_, ..] problem)
                yield return $"problem|replication slot {slot.Name} {problem}";
            else if (!servers.Cutover.IsShadow)
                yield return $"warning|{Describe(slot)}";
        }
    }

    /// <summary>
    /// A consumer that remembers a position beyond the target's would skip changes silently, so it must not find its slot.
    /// </summary>
    public string NameOnTarget(ConsumerSlot slot) =>
        servers.Target.WalPosition() - servers.Source.WalPosition() > 1L << 30
            ? slot.Name
            : $"{slot.Name[..Math.Min(57, slot.Name.Length)]}_reset";

    public string? FindProblem(ConsumerSlot slot)
    {
        if (servers.Source.IsStandby || slot.IsTemporary || slot.IsTwoPhase)
            return "is temporary, two-phase or on a standby, and would lose its position (drop it)";
        if (slot.Confirmed > servers.Source.WalPosition())
            return "has a position of another server, and skips changes (drop it)";
        if (
            new PatroniCluster(servers).IsUsed
            && !PatroniCluster.Ignores(
                PatroniCluster.ConfigurationOf(servers.Source),
                ("type", "logical"),
                ("plugin", slot.Plugin)
            )
        )
            return $"could be dropped by the target's Patroni (add {{plugin: {slot.Plugin}}} to ignore_slots)";
        if (NameOnTarget(slot) is string name && name != slot.Name && !servers.Options.Accepts(name))
        {
            return $"continues as {name}, because the target's WAL positions are not higher (name {name} in "
                + "POSTGRES_ACCEPT_CHANGES, and afterwards restart the consumer on it without a stored position)";
        }
        if (servers.Options.Accepts(slot.Name))
            return null;
        if (!slot.IsActive)
            return $"has no consumer (start that, or drop the slot; if the consumer polls, {Accept})";
        if (slot.Plugin == "pgoutput")
            return $"repeats unconfirmed transactions, which a subscription would apply twice (for another consumer, {Accept})";
        const string Unstreamed = """
            SELECT string_agg(relation::text, ', ') FROM pg_temp.user_relations u JOIN pg_class c ON c.oid = relation
            WHERE u.relkind = 'r' AND c.relpersistence = 'p' AND pg_temp.replication_obstacle(relation) IS NOT NULL
            """;
        return
            RawText.Decode(Psql(slot).Set("schema", "pg_temp").Scripts("tables").With("-c", Unstreamed).Run()).Trim()
                is [_, ..] tables
            ? $"would miss changes of {tables}, which the pause copies (add a primary key, or {Accept})"
            : null;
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
            return $"cannot be created on the target: {error.Message} (install {slot.Plugin} there, and list it in "
                + "output_plugin_libraries if the target has that setting)";
        }
    }

    private string? FindShadowProblem(ConsumerSlot slot) =>
        slot.Plugin == "pgoutput"
        && !servers.Options.Accepts(slot.Name)
        && Psql(slot).With("-c", "SELECT 1 FROM pg_publication WHERE puballtables").Run().Length > 0
            ? "would get the recipe's tables through a publication of all tables, which stops a subscription "
                + $"(for another consumer, {Accept})"
            : null;

    private string Describe(ConsumerSlot slot) =>
        NameOnTarget(slot) is string name && name != slot.Name
            ? $"Replication slot {slot.Name} continues as {name}. Restart its consumer on that slot, without a stored position."
            : $"Replication slot {slot.Name} continues at its confirmed position. Unconfirmed transactions arrive again, with "
                + "other LSNs and without logical messages. The consumer must not filter by origin, or it misses them. It also "
                + "sees the schema vmproxy_cutover.";

    private Tool Psql(ConsumerSlot slot) =>
        servers.Source.Psql(servers.Source.Databases().Find(database => database.Oid == slot.Database)?.Name);
}

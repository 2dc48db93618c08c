using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// Gives the copy of a Patroni cluster a scope of its own, because its system identifier differs. Each attempt gets a new one, so
/// that no member of an aborted attempt can become its leader.
/// </summary>
internal sealed class PatroniCluster(ServerPair servers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private readonly Patroni _patroni = new(servers.Options);

    public bool IsUsed => _patroni.IsConfigured;

    /// <summary>Whether this guest's server has joined in this cutover.</summary>
    public bool HasJoined => _patroni.Membership?.Cutover == servers.Cutover.Id;

    public string? ReplicationPassword =>
        IsUsed ? _patroni.Local["postgresql"]?["authentication"]?["replication"]?["password"]?.ToString() : null;

    /// <summary>The dynamic configuration that a server's Patroni has applied.</summary>
    public static JsonObject ConfigurationOf(Session session) =>
        JsonNode
            .Parse(
                session.Value<string>(
                    "SELECT coalesce(nullif(pg_read_file($1, 0, 9999999, true), ''), '{}')",
                    Patroni.DynamicFile
                )
            )!
            .AsObject();

    public static JsonObject ConfigurationOf(Server server)
    {
        using Session session = server.Open();
        return ConfigurationOf(session);
    }

    /// <summary>Whether Patroni leaves every slot alone that has these properties.</summary>
    public static bool Ignores(JsonObject configuration, params (string Key, string Value)[] slot) =>
        configuration["ignore_slots"] is JsonArray matchers
        && matchers.OfType<JsonObject>().Any(matcher => matcher.All(part => slot.Contains((part.Key, $"{part.Value}"))));

    /// <summary>The names of the server's settings in a configuration.</summary>
    public static string[] Parameters(JsonObject configuration) =>
        [.. (configuration["postgresql"]?["parameters"] as JsonObject ?? []).Select(parameter => parameter.Key)];

    public static string ScopeOf(Server server) => server.Value<string>("SHOW cluster_name");

    /// <summary>Restarts the target under Patroni, as the leader of a new scope.</summary>
    public void Found()
    {
        JsonObject configuration = ConfigurationOf(servers.Source);
        // Patroni would drop the slots of standbys that are still being built.
        ((JsonArray)(configuration["ignore_slots"] ??= new JsonArray())).Add((JsonNode)new JsonObject { ["type"] = "physical" });
        Files.Replace(Path.Join(servers.Options.Data, Patroni.DynamicFile), configuration.ToJsonString());
        Join($"{_patroni.Local["scope"]}-{servers.Cutover.To}-{Random.Shared.Next(1 << 24):x6}");
        Waiting.Until(
            () => !servers.Target.Value<bool>("SELECT pg_is_in_recovery()"),
            Timeout,
            "Patroni has not promoted the copy"
        );
        servers.ForgetTarget();
    }

    public void Join(string scope)
    {
        servers.Hook.Begin(0.88, $"Starting Patroni in scope {scope}");
        ControlSocket.TrySend(ManagerCommands.JoinPatroni, servers.Hook.With(ManagerCommands.Scope, scope));
        servers.ForgetTarget();
    }

    /// <summary>Takes this guest's server, which must not be active, away from its Patroni.</summary>
    public void Leave()
    {
        if (_patroni.Membership is not PatroniMembership membership)
            return;
        ControlSocket.TrySend(ManagerCommands.LeavePatroni, servers.Hook);
        servers.ForgetTarget();
        try
        {
            if (membership.IsFounder)
                _patroni
                    .Control("remove", membership.Scope)
                    .Run($"{membership.Scope}\nYes I am aware\n{_patroni.Local["name"]}\n", TimeSpan.FromSeconds(20));
        }
        catch (HookException error)
        {
            servers.Hook.Report([Setbacks.UnusedScopeRemains.Of(membership.Scope, error.Message)]);
        }
    }

    /// <summary>
    /// Gives the target the source's dynamic configuration, and returns that. Waits until the target can fail over as the source
    /// can.
    /// </summary>
    public string Synchronize()
    {
        servers.Hook.Begin(0.97, "Waiting for Patroni");
        JsonObject wanted = ConfigurationOf(servers.Source);
        bool IsApplied() => JsonNode.DeepEquals(wanted, ConfigurationOf(servers.Target));
        string scope = ScopeOf(servers.Target);
        if (!IsApplied())
            _patroni.Control("edit-config", "--force", "--quiet", "--replace=-", scope).Run(wanted.ToJsonString(), Timeout);
        Waiting.Until(IsApplied, Timeout, $"Scope {scope} has not applied the dynamic configuration");

        using Session source = servers.Source.Open();
        using Session target = servers.Target.Open();
        Waiting.Until(
            () => Standby.Synchronous(target) >= Standby.Synchronous(source),
            Timeout,
            $"Scope {scope} has too few synchronous standbys"
        );
        // Patroni promotes only a standby that the configuration store lists as synchronous.
        int listed = servers.Cutover.IsForward ? CountSynchronous(ScopeOf(servers.Source)) : 0;
        Waiting.Until(
            () => listed == 0 || CountSynchronous(scope) >= listed,
            Timeout,
            $"Scope {scope} lists too few synchronous standbys"
        );
        return wanted.ToJsonString();
    }

    private int CountSynchronous(string scope) =>
        JsonNode
            .Parse(_patroni.Control("list", "--format=json", scope).Run("", Timeout))!
            .AsArray()
            .Count(member => $"{member?["Role"]}" is "Sync Standby" or "Quorum Standby");
}

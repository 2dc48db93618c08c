using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>
/// Controls the PgBouncer instances in PGBOUNCER_HOST. Their console speaks only the simple query protocol, as psql does.
/// </summary>
internal static class Pooler
{
    public static readonly Rule SessionPools = Rule.Refusal(
        "PgBouncer at {host} cannot pause the session pools of: {databases}.",
        "Set pool_mode = transaction."
    );

    /// <summary>The verb is check, PAUSE or RESUME. A shadow leaves the poolers alone.</summary>
    public static void Control(Options options, string verb)
    {
        string[] hosts = options.Hook["VM_SHADOW"] is null ? List(options, Variable.PoolerHost) : [];
        string[] databases = List(options, Variable.PoolerDatabases);
        string[] scopes = databases.Length == 0 ? [""] : [.. databases.Select(name => $" \"{name.Replace("\"", "\"\"")}\"")];
        // One failure must not keep the other instances or databases paused.
        List<HookException> failures = [];
        void Attempt(Action action)
        {
            try
            {
                action();
            }
            catch (HookException error)
            {
                lock (failures)
                    failures.Add(error);
            }
        }
        Concurrently.ForEach(
            hosts,
            hosts.Length,
            host =>
            {
                if (verb == "check")
                    Attempt(() => Check(options, host, databases));
                // PgBouncer tells clients the version and settings of the first server that it met, until it gets RECONNECT.
                else if (verb == "RESUME" && new Cutover(options.Hook).IsCommitted)
                    Array.ForEach(
                        scopes,
                        scope => Attempt(() => Send(options, host, verb, "-c", $"RECONNECT{scope}", "-c", verb + scope))
                    );
                else
                    Array.ForEach(scopes, scope => Attempt(() => Send(options, host, verb, "-c", verb + scope)));
            }
        );
        if (failures is [HookException first, ..])
            throw first;
    }

    /// <summary>
    /// PAUSE waits until clients release their server connections, which in session mode they do only by disconnecting.
    /// </summary>
    public static Finding[] Decide(string host, string pools, string[] databases)
    {
        string[] names =
        [
            .. pools
                .Split("\n\n")
                .Select(pool => pool.Split('\n').Select(line => line.Split('|', 2)).ToLookup(pair => pair[0], pair => pair[^1]))
                .Where(pool => pool["pool_mode"].Contains("session") && !pool["cl_active"].Contains("0"))
                .SelectMany(pool => pool["database"])
                .Where(name => databases.Length == 0 || databases.Contains(name)),
        ];
        return SessionPools.When(names.Length > 0, host, string.Join(' ', names));
    }

    private static void Check(Options options, string host, string[] databases) =>
        Decide(host, RawText.Decode(Send(options, host, "SHOW POOLS", "--expanded", "-c", "SHOW POOLS")), databases).Require();

    private static string[] List(Options options, Option option) =>
        (option.Text(options.Hook) ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);

    private static string Send(Options options, string host, string verb, params string[] arguments)
    {
        Hook hook = options.Hook;
        try
        {
            return options
                .Client("psql", "-XAqw", "-h", host, "-p", Variable.PoolerPort.Text(hook)!, "-d", "pgbouncer")
                .With(["-U", Variable.PoolerUser.Text(hook) ?? options.Superuser, .. arguments])
                .WithVariable("PGPASSWORD", Variable.PoolerPassword.Text(hook) ?? options.Password)
                .WithVariable("PGCONNECT_TIMEOUT", "5")
                .WithVariable("PGGSSENCMODE", "disable")
                .Run();
        }
        catch (HookException error)
        {
            return error.Message.Contains("is not paused") || error.Message.Contains("already suspended/paused")
                ? ""
                : throw new HookException($"{verb} failed on PgBouncer at {host}: {error.Message}");
        }
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>Finds definitions that the target rejects or changes, by restoring them there and dropping them again.</summary>
/// <param name="servers">The source and the target.</param>
/// <param name="isLogical">Whether the copy will be a dump and restore.</param>
/// <param name="hostFolder">A private folder if the target runs on the host; null in a guest.</param>
internal sealed class Trial(ServerPair servers, bool isLogical, string? hostFolder = null)
{
    /// <summary>What this upgrade's plan has tried: the OIDs of databases or "all", and "logical" for a dump.</summary>
    public const string TriedVariable = "POSTGRES_TRIED_DATABASES";
    public const string Logical = "logical";

    public static readonly Rule DefinitionChanges = Rule.Refusal(
        "A copy in version {version} would differ in {objects}.",
        "Change the definition in the source, or name the object or its table in POSTGRES_ACCEPT_CHANGES."
    );

    // The check hook may take five minutes.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Hook _hook = servers.Hook;
    private readonly Server _target = servers.Target;

    // By the checksum of a script. The databases of tenants often have the same one.
    private readonly ConcurrentDictionary<string, Lazy<bool>> _results = new();

    /// <summary>A trial would drop such a copy.</summary>
    public bool TargetHasUnfinishedCopy()
    {
        const string IsBusy = """
            SELECT EXISTS (SELECT FROM pg_database WHERE datname ~ '^vmproxy_cutover_(new|old)_')
                OR EXISTS (SELECT FROM pg_subscription WHERE subname = 'vmproxy_cutover' AND $1)
            """;
        return _target.Value<bool>(IsBusy, servers.Cutover.IsForward);
    }

    /// <param name="except">The databases of which only the settings, libraries and privileges on the catalog are tried.</param>
    /// <returns>The items of <see cref="TriedVariable"/>.</returns>
    public string[] Run(IEnumerable<string> except)
    {
        string[] known = servers.Cutover.IsForward ? (_hook[TriedVariable] ?? "").Split(',') : [];
        if (isLogical && !known.Contains(Logical))
            known = [];
        List<Database> databases = servers.Source.Databases().FindAll(database => !known.Contains($"{database.Oid}"));
        if (databases is [] || known.Contains("all"))
            return [];
        ConcurrentBag<long> tried = [];
        Tool discard = _target.Psql().Scripts("discard");
        discard.Run();
        try
        {
            TryRoles();
            servers.ForEach(databases, database =>
            {
                if (Try(database, mayRestore: !except.Contains(database.Name)))
                    tried.Add(database.Oid);
            });
            _hook.Activity = null;
            return [.. tried.Order().Select(oid => $"{oid}"), .. isLogical ? (string[])[Logical] : []];
        }
        finally
        {
            discard.Run();
        }
    }

    private static string Checksum(string script) => DatabaseDump.Checksum(new StringReader(script));

    private void TryRoles()
    {
        try
        {
            var roles = new Roles(servers);
            roles.Add(withPrivileges: false);
            _target.Load($"BEGIN;\n{roles.Script(servers.Source)}ROLLBACK;\n");
        }
        catch (HookException error)
        {
            throw new HookException($"{Setbacks.RoleRejected.Of(_target.Version, error.Message)}", error.InnerException);
        }
    }

    private bool Try(Database database, bool mayRestore)
    {
        _hook.Activity = $"Reading the definitions in database {database.Name}";
        string[] found = servers.Source.Psql(database.Name).Scripts("export-trial").Run().Split('\n', 2);
        if (found is ["f", ""])
            return true;
        string copy = $"vmproxy_cutover_trial_{database.Oid}";
        Schema? read = mayRestore ? ReadSafeDefinitions(database) ?? ReadSafeDefinitions(database) : Schema.None;
        _hook.Report(Setbacks.TrialTimedOut.When(read is null, database.Name));
        string definitions = read?.Definitions ?? "";
        string script =
            new DatabaseDump(servers, database).CreationScript(copy, withTablespace: false)
            + $"SET synchronous_commit = off;\n\\set ECHO errors\n{found[1]}{definitions}";

        // A switch runs the check twice.
        string passed = $"{hostFolder ?? "/tmp"}/postgresql-trial.{_target.Version}.{Checksum(script.Replace(copy, ""))}";
        _hook.Activity = null;
        bool Passes()
        {
            if (!File.Exists(passed) && Restore(database, script) && (definitions == "" || Compare(database, copy, read!)))
                File.WriteAllText(passed, "");
            return File.Exists(passed);
        }
        if (!_results.GetOrAdd(passed, _ => new(Passes)).Value)
        {
            _hook.Report([Setbacks.TrialTimedOut.Of(database.Name)]);
            return false;
        }
        return definitions != "";
    }

    // A role may have added a call of its function since the check, and the restore would run that as a superuser. It could also
    // drop it again, so the dump gets the snapshot of this query. Returns null if a table was dropped or renamed meanwhile.
    private Schema? ReadSafeDefinitions(Database database)
    {
        const string Export = """
            BEGIN ISOLATION LEVEL REPEATABLE READ;
            SELECT pg_export_snapshot() WHERE NOT EXISTS (SELECT FROM pg_temp.foreign_code() WHERE is_in_definition);
            """;
        using var session = new PsqlSession(servers.Source.Psql(database.Name).Set("schema", "pg_temp").Scripts("tables"));
        if (session.Run(Export).Trim() is not [_, ..] snapshot)
            return Schema.None;
        string relations = session.Run(Server.RelationChecksum).Trim();
        try
        {
            string definitions = ReadDefinitions(database, snapshot);
            return hostFolder is not null && definitions.Contains("CREATE FUNCTION", StringComparison.Ordinal)
                ? Schema.None
                : new(definitions, relations);
        }
        catch (HookException) when (relations != session.Run($"COMMIT;\n{Server.RelationChecksum}").Trim())
        {
            return null;
        }
    }

    private string ReadDefinitions(Database database, string snapshot)
    {
        var dump = new DatabaseDump(servers, database, snapshot);
        return dump.Definitions("--schema-only", "--no-owner", "--no-privileges", "--no-subscriptions", "--no-tablespaces")
            + $"\\set ECHO none\n{servers.Source.Psql(database.Name).Scripts("export-foreign-keys").Run()}"
            + (isLogical ? dump.ExtensionCheck() : "");
    }

    /// <summary>Returns false if the time has run out.</summary>
    private bool Restore(Database database, string script)
    {
        using RunningTool loader = new DatabaseDump(servers, database).DefinitionLoader().Start();
        TimeSpan left = TimeSpan.FromSeconds(Math.Max(1, (Limit - Stopwatch.GetElapsedTime(_started)).TotalSeconds));
        using var timeout = new CancellationTokenSource(left);
        using CancellationTokenRegistration stop = timeout.Token.Register(loader.Kill);
        try
        {
            loader.Write(script, isLast: true);
            loader.Wait();
            return true;
        }
        catch (HookException) when (timeout.IsCancellationRequested)
        {
            return false;
        }
        catch (HookException error)
        {
            throw new HookException(
                $"{Setbacks.DefinitionRejected.Of(_target.Version, database.Name, error.Message)}",
                error.InnerException
            );
        }
    }

    /// <summary>Returns false if a client's DDL has prevented the comparison.</summary>
    private bool Compare(Database database, string copy, Schema restored)
    {
        List<CatalogDifference> differences;
        string compared;
        try
        {
            differences = new CatalogComparison(servers, database, copy).CompareTrial(isLogical, out compared);
        }
        catch (HookException error) when (CatalogComparison.IsTransient(error))
        {
            return false;
        }
        string[] names = [.. differences.Where(each => !each.IsAccepted(servers.Options)).Select(each => each.Name)];
        if (names is [])
            return true;
        // A table that is replaced leaves the same definitions, but may have been missing in between.
        if (compared != restored.Relations || ReadSafeDefinitions(database) is not Schema now)
            return false;
        if (now.Relations != restored.Relations || Checksum(now.Definitions) != Checksum(restored.Definitions))
            return false;
        throw new HookException($"{DefinitionChanges.Of(_target.Version, DifferenceException.List(names))}");
    }

    /// <summary>A dump's script, and the <see cref="Server.RelationChecksum"/> of its snapshot.</summary>
    private sealed record Schema(string Definitions, string Relations)
    {
        public static readonly Schema None = new("", "");
    }
}

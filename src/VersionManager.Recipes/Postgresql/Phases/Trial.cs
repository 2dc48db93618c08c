using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>Finds definitions that the target rejects, by restoring them there and dropping them again.</summary>
/// <param name="servers">The source and the target.</param>
/// <param name="isLogical">Whether the copy will be a dump and restore.</param>
/// <param name="hostFolder">A private folder if the target runs on the host; null in a guest.</param>
internal sealed class Trial(ServerPair servers, bool isLogical, string? hostFolder = null)
{
    // The check hook may take five minutes.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Hook _hook = servers.Hook;
    private readonly Server _target = servers.Target;

    /// <summary>A trial would drop such a copy.</summary>
    public bool TargetHasUnfinishedCopy()
    {
        const string IsBusy = """
            SELECT EXISTS (SELECT FROM pg_database WHERE datname ~ '^vmproxy_cutover_(new|old)_')
                OR EXISTS (SELECT FROM pg_subscription WHERE subname = 'vmproxy_cutover' AND $1)
            """;
        return _target.Value<bool>(IsBusy, servers.Cutover.IsForward);
    }

    /// <param name="except">The names of databases to leave out.</param>
    public void Run(IEnumerable<string> except)
    {
        Tool discard = _target.Psql().Scripts("discard");
        discard.Run();
        try
        {
            TryRoles();
            servers.Source.Databases().FindAll(database => !except.Contains(database.Name)).ForEach(Try);
            _hook.Activity = null;
        }
        finally
        {
            discard.Run();
        }
    }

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

    private void Try(Database database)
    {
        _hook.Activity = $"Reading the definitions in database {database.Name}";
        string[] found = servers.Source.Psql(database.Name).Scripts("export-trial").Run().Split('\n', 2);
        if (found is ["f", ""])
            return;
        var dump = new DatabaseDump(servers, database);
        string script =
            dump.CreationScript($"vmproxy_cutover_trial_{database.Oid}", withTablespace: false)
            + $"SET synchronous_commit = off;\n\\set ECHO errors\n{found[1]}"
            + dump.Definitions("--schema-only", "--no-owner", "--no-privileges", "--no-subscriptions", "--no-tablespaces")
            + (isLogical ? $"\\set ECHO none\n{dump.ExtensionCheck()}" : "");

        // A role may have added a call of its function since the check, and the restore would run that as a superuser.
        if (hostFolder is not null && script.Contains("CREATE FUNCTION", StringComparison.Ordinal))
            return;

        // A switch runs the check twice.
        string passed =
            $"{hostFolder ?? "/tmp"}/postgresql-trial.{_target.Version}.{DatabaseDump.Checksum(new StringReader(script))}";
        if (File.Exists(passed))
            return;
        _hook.Activity = null;
        using RunningTool loader = _target.Loader().With("--file=-").Start();
        TimeSpan left = TimeSpan.FromSeconds(Math.Max(1, (Limit - Stopwatch.GetElapsedTime(_started)).TotalSeconds));
        using var timeout = new CancellationTokenSource(left);
        using CancellationTokenRegistration stop = timeout.Token.Register(loader.Kill);
        try
        {
            loader.Write(script, isLast: true);
            loader.Wait();
            File.WriteAllText(passed, "");
        }
        catch (HookException) when (timeout.IsCancellationRequested)
        {
            _hook.Report([Setbacks.TrialTimedOut.Of(database.Name)]);
        }
        catch (HookException error)
        {
            throw new HookException($"{Setbacks.Rejection(_target.Version, database.Name, error.Message)}", error.InnerException);
        }
    }
}

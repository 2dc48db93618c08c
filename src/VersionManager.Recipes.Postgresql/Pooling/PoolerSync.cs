using System.Security.Cryptography;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Pooling;

/// <summary>Keeps PgBouncer's files equal to the server's roles and rules, while this version is active.</summary>
/// <remarks>PgBouncer's auth_query would need a role and a function in the operator's databases.</remarks>
internal sealed class PoolerSync(Options options)
{
    public static readonly Rule PoolerStale = Rule.Warning(
        Harm.None,
        "PgBouncer's roles and access rules are not updated: {error}"
    );

    private const string IsDatabaseWanted = """
        SELECT EXISTS (SELECT FROM pg_locks JOIN pg_database d ON d.oid = objid
            WHERE classid = 'pg_database'::regclass AND datname = current_database()
                AND mode IN ('ShareLock', 'AccessExclusiveLock'))
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private readonly string _unknown = "md5" + RandomNumberGenerator.GetHexString(32, lowercase: true);
    private Session? _session;
    private Finding[] _reported = [];
    private readonly HashSet<string> _written = [];
    private bool _needsReload;

    // Null until the running PgBouncer has confirmed it.
    private string? _listenAddress;

    // A restart that failed has left the poolers paused, and no hook follows.
    private bool _needsResume = true;
    private bool _needsOthersResumed = File.Exists(Pooler.PausedFile(options));

    public void Run()
    {
        while (true)
        {
            try
            {
                if (_needsOthersResumed && Lifecycle.IsReady(options.Data))
                {
                    _needsOthersResumed = false;
                    new Pooler(options).Send("RESUME");
                }
                if (!File.Exists(PoolerFiles.Configuration))
                    DeleteWritten();
                if (!File.Exists(PoolerFiles.Configuration) || Fence.IsRaised(options))
                    Disconnect(isActive: false);
                else if (Fence.IsConfigured(options) && Lifecycle.IsReady(options.Data))
                    Update();
            }
            catch (Exception error)
            {
                Disconnect(isActive: true);
                Report([PoolerStale.Of(error.Message)]);
            }
            Thread.Sleep(Interval);
        }
    }

    private void Update()
    {
        _session ??= Server.OpenAny(options, Options.Sockets);
        PoolerFacts facts = PoolerFacts.Parse(PoolerFacts.Read(_session), options.Hook["VM_ADDRESS"]) with
        {
            IsImported = options.VersionSockets is not null,
        };
        // The session would keep a client from dropping, renaming or copying its database. Those commands wait for five seconds.
        if (_session.Value<bool>(IsDatabaseWanted))
            Disconnect(isActive: true);
        var access = new PoolerAccess(facts, Files.ReadOrEmpty(PoolerFiles.Users));
        // PgBouncer also notices this file by itself. With TLS, a reload aborts its logins, and it then rejects clients briefly.
        Write(PoolerFiles.Users, access.Users(_unknown), reloads: !access.LogsInWithTls);
        if (access.HasValidRules || !File.Exists(PoolerFiles.Hba))
            Write(PoolerFiles.Hba, access.HasValidRules ? access.Hba() : "");
        Write(PoolerFiles.Certificate, facts.Certificate);
        Write(PoolerFiles.Key, facts.Key);
        // PgBouncer starts when this exists.
        Write(PoolerFiles.ServerSettings, access.Settings());
        string[] commands =
        [
            .. _needsReload ? ["RELOAD"] : Array.Empty<string>(),
            .. _needsResume ? ["RESUME"] : Array.Empty<string>(),
        ];
        if (commands.Length > 0)
            PoolerConsole.Own(options)?.Send(options.Hook, commands);
        _needsReload = _needsResume = false;
        if (_listenAddress != access.ListenAddress && PoolerConsole.Own(options) is { } pooler)
            CheckAddress(pooler, access.ListenAddress);
        Report([.. access.Findings()]);
    }

    // PgBouncer reads its addresses only at its start. The daemon starts it again.
    private void CheckAddress(PoolerConsole pooler, string address)
    {
        if (pooler.Show("CONFIG").Exists(row => row["key"] == "listen_addr" && row["value"] == address))
        {
            _listenAddress = address;
            return;
        }
        options.Hook.Print($"PgBouncer restarts, to listen at {address} like the server.");
        using RunningTool shutdown = pooler.Psql.With("-c", "SHUTDOWN").Start();
        shutdown.WaitFor(TimeSpan.FromSeconds(5));
    }

    private void Write(string path, string text, bool reloads = true)
    {
        if (File.Exists(path) && Files.ReadOrEmpty(path) == text)
            return;
        _written.Add(path);
        Files.Replace(path, text, isDurable: false);
        _needsReload |= reloads;
    }

    // The daemon empties the folder when it turns the pooler off. An update that was running then has written the secrets again.
    private void DeleteWritten()
    {
        foreach (string path in _written)
            File.Delete(path);
        _written.Clear();
    }

    private void Disconnect(bool isActive)
    {
        _session?.Dispose();
        _session = null;
        // After a switch, the resume hook decides when clients continue.
        if (isActive)
            return;
        _needsResume &= !File.Exists(PoolerFiles.Configuration);
        _listenAddress = null;
    }

    private void Report(Finding[] findings)
    {
        options.Hook.Report(findings.Except(_reported));
        _reported = findings;
    }
}

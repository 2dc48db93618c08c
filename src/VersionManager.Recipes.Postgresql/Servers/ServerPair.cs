using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>The two servers of a cutover on this node. Each is logged in to when it is first used.</summary>
internal sealed class ServerPair(Options options)
{
    private readonly ConcurrentDictionary<string, bool> _hasFewTables = [];
    private Server? _source;
    private Server? _target;

    /// <summary>For two servers of the host, before an import.</summary>
    public ServerPair(Options options, Server source, Server target)
        : this(options) => (_source, _target) = (source, target);

    public Options Options => options;

    public Hook Hook => options.Hook;

    public Cutover Cutover { get; } = new(options.Hook);

    public SwitchRequest Request => new(Cutover.From, Cutover.To, Cutover.IsForward, options.Accepted);

    public bool MovesClients => !Cutover.IsShadow && !Cutover.IsRebuild;

    /// <summary>Whether vmcompose runs both servers. Their sockets are then in their data directories.</summary>
    public bool IsInContainers => Hook["VM_PREDECESSOR_SOCKET"] is not null;

    public SessionPool Sessions { get; } = new();

    public Server Source =>
        _source ??= Server.Connect(options, Cutover.From, HostOf(isOwn: !Cutover.RunsInTarget), options.Password).With(Sessions);

    /// <summary>A stale version has missed password changes.</summary>
    public Server Target =>
        _target ??= Server
            .Connect(
                options,
                Cutover.To,
                HostOf(isOwn: Cutover.RunsInTarget),
                [
                    .. new[] { options.Password, FollowerPassword.Load(), Variable.PreviousPassword.Text(Hook) }
                        .OfType<string>()
                        .Distinct(),
                ]
            )
            .With(Sessions);

    /// <summary>The folder of this cutover's files. Its parent tells the cleanup hook that it has work to do.</summary>
    public string Work => Path.Join(options.State, "cutover", Cutover.Id);

    /// <summary>Folders on the further file systems that a copy fills.</summary>
    public string[] WatchedFolders { get; set; } = [];

    /// <summary>The server of this guest.</summary>
    public static Server ConnectToOwn(Options options) =>
        Server.Connect(options, options.Hook.Require("VM_VERSION"), OwnHost(options), options.Password);

    /// <summary>Keeps a check, which may run at any time, apart from the hooks that add or drop the recipe's objects.</summary>
    public static SafeFileHandle Lock() => Files.Lock("/tmp/postgresql-staging");

    /// <summary>Works on several databases at once, if the source can spare the connections and the locks.</summary>
    public void ForEach(IReadOnlyList<Database> databases, Action<Database> action)
    {
        int jobs = databases.Count < 2 ? 1 : Connections.Parallelism(options.CopyJobs, Source.Value<int>(Connections.CountFree));
        Lock manyTables = new();
        Hook.ForEach(databases, jobs, database =>
        {
            if (jobs == 1 || _hasFewTables.GetOrAdd(database.Name, HasFewTables))
                action(database);
            else
                lock (manyTables)
                    action(database);
        });
    }

    /// <summary>Logs in again at the next use, after the target's data or roles have been replaced.</summary>
    public void ForgetTarget() => _target = null;

    /// <summary>Where the other version's server reaches that of a version.</summary>
    public string AddressOf(string version)
    {
        // vmcompose names the folders of both sockets.
        if (Hook[version == Hook["VM_VERSION"] ? "VM_SOCKET" : "VM_PREDECESSOR_SOCKET"] is string socket)
            return socket;
        return options.VersionSockets is string folder && Directory.Exists(Path.Join(folder, version))
            ? Path.Join(folder, version)
            : Hook.Require("VM_PREDECESSOR_ADDRESS");
    }

    /// <summary>Where this guest sees a server's data. An imported version has it in its second state folder.</summary>
    public string DataOf(Server server) => DataOf(server.Version);

    /// <inheritdoc cref="DataOf(Server)"/>
    public string DataOf(string version)
    {
        if (IsInContainers)
            return AddressOf(version);
        string older = Hook["VM_PREDECESSOR_STATE"] ?? "/nonexistent";
        return version == Hook["VM_VERSION"]
            ? options.Data
            : ((string[])[$"{older}/1", $"{older}/0/data"]).FirstOrDefault(data => File.Exists($"{data}/PG_VERSION"))
                ?? $"{older}/0";
    }

    /// <summary>The bytes that this cutover may take on a server's disk.</summary>
    public long FreeBytes(Server server)
    {
        FollowerSpace space = FollowerSpace.Of(DataOf(server) is string data && Directory.Exists(data) ? data : options.State);
        return Cutover.IsForward ? space.FreeForCopy : space.Free;
    }

    private static string OwnHost(Options options) =>
        options.Hook["VM_SOCKET"] ?? (File.Exists($"{Options.Sockets}/.s.PGSQL.{options.Port}") ? Options.Sockets : "127.0.0.1");

    // A dump or a publication locks every table, and clients share the server's lock table.
    private bool HasFewTables(string database)
    {
        using Session session = Source.Open(database);
        return session.Value<bool>(
            """
            SELECT count(*) * $1::int * 4
                < current_setting('max_locks_per_transaction')::int * current_setting('max_connections')::int
            FROM pg_class WHERE oid >= 16384
            """,
            $"{options.CopyJobs}"
        );
    }

    private string HostOf(bool isOwn) => isOwn ? OwnHost(options) : AddressOf(Cutover.RunsInTarget ? Cutover.From : Cutover.To);
}

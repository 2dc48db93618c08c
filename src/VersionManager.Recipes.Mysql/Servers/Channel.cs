using System.Globalization;
using MySqlConnector;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>One of a server's replication channels.</summary>
internal abstract class Channel(Session server, string name)
{
    protected const string Appliers = "SELECT id FROM information_schema.processlist WHERE user = 'system user'";
    protected const string Altering =
        $"{Appliers} AND LOWER(info) RLIKE '(^|[*]/)[[:space:]]*(alter|create|optimize)[[:space:]]'";

    /// <summary>The host and port that it replicates from, or nothing if it is stopped.</summary>
    public string Peer =>
        Status() is { Count: > 0 } status && (status["Replica_IO_Running"], status["Replica_SQL_Running"]) != ("No", "No")
            ? $"{status["Source_Host"]}:{status["Source_Port"]}"
            : "";

    public bool IsToPrimary => name == "";

    /// <summary>Whether a MariaDB primary has rejected this replica for having transactions that the primary lacks.</summary>
    public bool IsAhead => Status()["Last_IO_Error"].Contains("not in the master's binlog", StringComparison.Ordinal);

    /// <summary>What replication waits for because a client has locked it, or nothing. Other appliers do not count.</summary>
    public abstract string Blocker { get; }

    public abstract bool Exists { get; }

    /// <summary>Why it is not replicating, or null if it is.</summary>
    public string? Problem =>
        Status() switch
        {
            { Count: 0 } => "Replication is not set up.",
            var status when (status["Replica_IO_Running"], status["Replica_SQL_Running"]) == ("Yes", "Yes") => null,
            var status => new[]
            {
                ApplierError,
                WithoutPassword(status["Last_SQL_Error"]),
                status["Last_IO_Error"],
                "Replication is not running.",
            }.First(text => text != ""),
        };

    /// <summary>The error of a transaction that the server could not apply, or nothing.</summary>
    public string ApplierError => WithoutPassword(ReadApplierError());

    /// <summary>Whether it has stopped with an error that another attempt would meet again.</summary>
    public bool HasEnded => Status() is { Count: > 0 } status && IsPermanent(status["Last_SQL_Errno"], status["Last_IO_Errno"]);

    /// <summary>The file and offset of the source's binary log that it has applied; nothing if it does not exist.</summary>
    public string[] Applied =>
        Status() is { Count: > 0 } status ? [status["Relay_Source_Log_File"], status["Exec_Source_Log_Pos"]] : [];

    /// <summary>The primary and the account that the server would use after a restart.</summary>
    public abstract (string Host, string User) StoredLogin { get; }

    /// <summary>Whether its login works only as long as the primary has the password in its cache.</summary>
    public virtual bool NeedsKey => false;

    /// <summary>The server's position if it has transactions of its own that a new primary would reject, or null.</summary>
    public virtual string? ErrantGtids => null;

    protected Session Replica => server;

    protected string Name => name;

    /// <summary>The column of <see cref="Status"/> with the GTIDs in the relay log.</summary>
    protected abstract string ReceivedColumn { get; }

    /// <summary>Further options for a channel to the other version.</summary>
    protected abstract (string, string)[] LocalOptions { get; }

    /// <summary>Whether the appliers can go on if the receiver has connected again in the middle of a transaction.</summary>
    protected virtual bool SurvivesReconnect => true;

    /// <summary>An applier recovers from locks, kills and a full disk, and a receiver from all but a missing log.</summary>
    public static bool IsPermanent(string applierError, string receiverError) =>
        applierError is not ("0" or "3" or "1021" or "1030" or "1053" or "1114" or "1205" or "1213" or "1317" or "1927")
        || receiverError is "1236" or "13114";

    /// <summary>An applier's error quotes its statement.</summary>
    public static string WithoutPassword(string error) =>
        error.Contains("IDENTIFIED", StringComparison.OrdinalIgnoreCase)
        || error.Contains("SET PASSWORD", StringComparison.OrdinalIgnoreCase)
            ? $"Replication has failed at a statement that sets a password. See {FrontEnd.Current.Log}."
            : error;

    /// <summary>The operator's channel, which stays within a version.</summary>
    public static Channel ToPrimary(Session server) => server.Dialect.NewChannel(server, "");

    /// <summary>The recipe's channel, to the other version on this node.</summary>
    public static Channel ToOtherVersion(Session server) => server.Dialect.NewChannel(server, Server.Account);

    /// <summary>The one that keeps the target in sync after a pre-copy.</summary>
    public static Channel OfCopy(ServerPair servers) =>
        Role.Load(servers.TargetState).IsReplica ? ToPrimary(servers.Target) : ToOtherVersion(servers.Target);

    /// <summary>Makes the target a replica of the source, and of nothing else.</summary>
    public static Channel FollowSource(ServerPair servers)
    {
        if (!File.Exists(servers.TargetState.Fence))
            throw new HookException($"Version {servers.Cutover.To} has not been deactivated.");
        Channel channel = ToOtherVersion(servers.Target);
        if (channel.Resume(servers))
            return channel;
        ToPrimary(servers.Target).Stop();
        // A copy on the same node must not count as a semi-synchronous replica, nor wait for one.
        Role.TurnOff(servers.Target, Role.SemiSynchronous);
        Server source = servers.SourceForTarget;
        string[] earlier = Senders(servers);
        channel.Create([
            ("SOURCE_HOST", Session.Literal(source.Address)),
            ("SOURCE_PORT", $"{source.Port}"),
            ("SOURCE_USER", Session.Literal(Server.Account)),
            ("SOURCE_PASSWORD", Session.Literal(source.Password)),
            ("SOURCE_SSL", servers.Source.Global("require_secure_transport")),
            ("SOURCE_CONNECT_RETRY", "1"),
            .. channel.LocalOptions,
        ]);
        string? sender = null;
        Waiting.Until(
            () => (sender = Senders(servers).Except(earlier).FirstOrDefault()) is not null || channel.Problem is not null,
            TimeSpan.FromMinutes(2),
            $"{servers.Source.Name} sends no binary log"
        );
        File.WriteAllText(SenderFile(servers), sender);
        return channel;
    }

    /// <summary>Logs in as a replica does. That reaches the primary of this guest's version.</summary>
    public static Session OpenPrimary(Session replica, string data, bool isPooled)
    {
        Dictionary<string, string> options = ToPrimary(replica)
            .ReadOptions(data)
            .ToDictionary(one => one.Name, one => Session.Text(one.Value));
        if (options.Count == 0)
            throw new HookException($"{replica.Name} is no longer a replica.");
        string FileOf(string option) => options.GetValueOrDefault(option, "") == "" ? "" : Path.Combine(data, options[option]);
        return new(
            $"The primary {options["SOURCE_HOST"]}",
            new()
            {
                Server = options["SOURCE_HOST"],
                Port = uint.Parse(options["SOURCE_PORT"], CultureInfo.InvariantCulture),
                UserID = options["SOURCE_USER"],
                Password = options["SOURCE_PASSWORD"],
                SslMode =
                    options["SOURCE_SSL"] == "0" ? MySqlSslMode.None
                    : options["SOURCE_SSL_VERIFY_SERVER_CERT"] == "1" ? MySqlSslMode.VerifyFull
                    : options["SOURCE_SSL_CA"] == "" ? MySqlSslMode.Required
                    : MySqlSslMode.VerifyCA,
                SslCa = FileOf("SOURCE_SSL_CA"),
                SslCert = FileOf("SOURCE_SSL_CERT"),
                SslKey = FileOf("SOURCE_SSL_KEY"),
                ServerRsaPublicKeyFile = FileOf("SOURCE_PUBLIC_KEY_PATH"),
                AllowPublicKeyRetrieval = options.GetValueOrDefault("GET_SOURCE_PUBLIC_KEY") == "1",
                Pooling = isPooled,
                // A primary that has lost power must not hold up the hooks that follow an abort.
                ConnectionTimeout = 10,
                DefaultCommandTimeout = 10,
                CancellationTimeout = -1,
            }
        );
    }

    /// <summary>Starts it with the options of another server's channel to the primary.</summary>
    public void CreateLike(Session replica, string data) => Create(OptionsOf(replica, data));

    /// <summary>The options of a server's channel to its primary, with values as SQL. A primary has none.</summary>
    public static (string Name, string Value)[] OptionsOf(Session replica, string data) =>
        [
            .. from option in ToPrimary(replica).ReadOptions(data)
            where option.Value is not (DBNull or "")
            select (option.Name, option.Value is string text ? Session.Literal(text) : Session.Text(option.Value)),
        ];

    /// <summary>Creates it without starting it.</summary>
    public abstract void Configure(IEnumerable<(string Name, string Value)> options);

    /// <summary>With MySQL's names of the columns. It is empty if there is no such channel.</summary>
    public abstract Dictionary<string, string> Status();

    public virtual void Start() => Run("START REPLICA");

    public void Stop() => Run("STOP REPLICA");

    /// <summary>Lets the server delete the relay logs that it has applied.</summary>
    public void Rotate() => Run("FLUSH LOCAL RELAY LOGS");

    /// <summary>Deletes the records of applied transactions, if the server cannot do so itself.</summary>
    public virtual void PrunePositions() { }

    /// <summary>Without a final copy, the relay log can hold the only copy of acknowledged transactions.</summary>
    public void ApplyReceived()
    {
        // A hook that was killed in PrunePositions has left only the receiver running.
        if (!IsToPrimary && Status().GetValueOrDefault("Replica_SQL_Running") == "No" && Peer != "" && ApplierError == "")
            Start();
        string? received = null;
        while (Status() is var status && status.GetValueOrDefault("Replica_SQL_Running") == "Yes")
        {
            if (server.Reaches(received ??= status[ReceivedColumn]))
                return;
        }
    }

    public void Remove()
    {
        Stop();
        Run("RESET REPLICA ALL");
    }

    /// <summary>Removes it without waiting for a schema change, which may be filling the disk.</summary>
    public void Abort()
    {
        Run("STOP REPLICA IO_THREAD");
        InterruptAppliers();
        Remove();
    }

    /// <summary>Waits until the server has these transactions, for as long as the channel works.</summary>
    public void Await(string gtids, CancellationToken killed = default)
    {
        while (!server.Reaches(gtids))
        {
            killed.ThrowIfCancellationRequested();
            AssertRunning();
        }
    }

    public void AssertRunning()
    {
        if (Problem is string problem)
            throw new HookException($"{server.Name} does not replicate: {problem}");
    }

    /// <summary>The stored options of the channel to the primary, by MySQL's names.</summary>
    protected abstract List<(string Name, object Value)> ReadOptions(string data);

    protected abstract string ReadApplierError();

    protected virtual bool IsReceiving(Dictionary<string, string> status) => status["Replica_IO_Running"] is "Yes";

    /// <summary>Ends what would keep the channel from stopping.</summary>
    protected abstract void InterruptAppliers();

    private static string SenderFile(ServerPair servers) => Options.Temporary($"vmproxy-sender-{servers.Cutover.To}");

    // The source's threads that send its log to another version.
    private static string[] Senders(ServerPair servers) =>
        [
            .. from thread in ServerThread.Of(servers.Source)
            where thread.SendsLog
            select $"{File.GetLastWriteTimeUtc(servers.SourceState.Started).Ticks} {thread.Id}",
        ];

    // Returns false if the channel must be created again. That waits for its appliers, which may be busy.
    private bool Resume(ServerPair servers)
    {
        if (Status().GetValueOrDefault("Replica_SQL_Running") != "Yes")
            return false;
        string[] senders = Senders(servers);
        if (!SurvivesReconnect && !senders.Contains(Files.ReadOrEmpty(SenderFile(servers))) && server.Column(Altering) is [])
        {
            ToPrimary(server).Stop();
            Abort();
            return false;
        }
        // After the source's crash, the receiver can wait a minute on a dead connection.
        if (Problem is not null || senders is [])
        {
            Run("STOP REPLICA IO_THREAD");
            Connect();
        }
        return Problem is null;
    }

    private void Create(IEnumerable<(string Name, string Value)> options)
    {
        Remove();
        Configure(options);
        Connect();
    }

    private void Connect()
    {
        Start();
        Waiting.Until(
            () =>
                Status() is var status
                && (status["Last_IO_Error"] != "" || status["Replica_IO_Running"] is "No" || IsReceiving(status)),
            TimeSpan.FromMinutes(2),
            $"{server.Name} has not connected for replication"
        );
    }

    protected void Run(string statement)
    {
        if (Exists)
            server.Execute($"{statement} FOR CHANNEL '{name}'");
    }
}

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A kind of server: its programs, and the statements in which MySQL and MariaDB differ.</summary>
internal abstract class Dialect
{
    public static Dialect Mysql { get; } = new MysqlDialect();

    public static Dialect MariaDb { get; } = new MariaDbDialect();

    /// <summary>MariaDB comes first, because it also installs its programs under MySQL's names.</summary>
    public static Dialect[] All => [MariaDb, Mysql];

    /// <summary>Also the name of its client program. Nodes store it.</summary>
    public abstract string Name { get; }

    public string ServerProgram => $"{Name}d";

    /// <summary>The program for physical backups that comes with the server, if any.</summary>
    public virtual string? BackupProgram => null;

    /// <summary>The option that lets its clients log in to a server without a trusted certificate.</summary>
    public abstract string LoginOption { get; }

    /// <summary>Assignments that make a session independent of the server's defaults.</summary>
    public abstract string SessionSettings { get; }

    /// <summary>A query for the variables' names and values, to which conditions can be added with AND.</summary>
    public abstract string GlobalVariables { get; }

    /// <summary>The variable that stops the writes of all sessions.</summary>
    public abstract string WriteFence { get; }

    /// <summary>The variable that stops administrators if <see cref="WriteFence"/> does not. Sessions inherit it.</summary>
    public virtual string? SessionFence => null;

    public virtual string Kill => "KILL";

    /// <summary>The statement that reads the TLS files again, and is not replicated.</summary>
    public abstract string ReloadTls { get; }

    public abstract string GtidWaitFunction { get; }

    /// <summary>How ALTER TABLE raises an auto-increment counter.</summary>
    public abstract string CounterAlgorithm { get; }

    /// <summary>The condition for a column whose default is a value.</summary>
    public virtual string HasConstantDefault => "TRUE";

    /// <summary>The condition for a statement digest that has the variables of the recipe's sessions.</summary>
    public abstract string IsOwnDigest { get; }

    /// <summary>The engines without snapshots whose tables the recipe copies under a lock.</summary>
    public virtual string[] LockedEngines => [];

    /// <summary>Takes a server's version, or what its program prints as that.</summary>
    public static Dialect OfVersion(string text) => text.Contains("MariaDB", StringComparison.Ordinal) ? MariaDb : Mysql;

    /// <summary>Chooses an implementation from a folder that this one must not depend on. Use it once for each type.</summary>
    public abstract T Choose<T>(Func<T> mysql, Func<T> mariaDb);

    /// <summary>The arguments with which my_print_defaults prints the server's options.</summary>
    public abstract string[] OptionGroups(Version version);

    public abstract Channel NewChannel(Session server, string name);

    public abstract string Executed(Session server);

    public abstract string Lacks(Session server, string gtids);

    /// <summary>Whether the source has purged binary logs that the target needs.</summary>
    public abstract bool HasPurged(Session source, Session target);

    public virtual string ShowLogStatus(Session server) => "SHOW MASTER STATUS";

    public virtual Dictionary<string, string> Persisted(Session server) => [];

    /// <summary>The ids of clients that have sql_log_bin off, if the server shows other sessions' variables.</summary>
    public virtual List<string> UnloggedSessions(Session server) => [];

    /// <summary>The statement without which the server might not recover from a crash after this error, or null.</summary>
    public virtual string? CheckpointAfter(int errorNumber) => null;

    /// <summary>Lets the recipe's session write to an inactive version during an action.</summary>
    public virtual void WriteBehindFence(Session server, Action write) => write();

    /// <summary>Extends a statement so that it also works in a read-only schema.</summary>
    public virtual string InWritableSchema(Session server, string schema, string statement) => statement;

    /// <summary>Quotes a definer as the catalog shows it.</summary>
    public virtual string QuoteDefiner(string definer)
    {
        int at = definer.LastIndexOf('@');
        return $"{Session.Identifier(definer[..at])}@{Session.Identifier(definer[(at + 1)..])}";
    }
}

using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>The parts of an import or export in which MySQL and MariaDB differ.</summary>
internal abstract class HostDialect
{
    public abstract string AdminProgram { get; }

    /// <summary>The variable by which replicas know their primary.</summary>
    public abstract string IdVariable { get; }

    /// <summary>The first lines of a new service's option file.</summary>
    public abstract string Defaults { get; }

    /// <summary>The arguments with which my_print_defaults prints a release's options.</summary>
    public abstract string[] ReleaseGroups { get; }

    public virtual string DropAccounts => $"SET sql_log_bin = 0; DROP USER IF EXISTS {string.Join(", ", Server.Accounts)}";

    public static HostDialect For(Dialect dialect) => dialect.Choose<HostDialect>(() => new MysqlHost(), () => new MariaDbHost());

    public abstract Dictionary<string, string> Globals(HostClient client);

    /// <summary>The paths of the logs, by their variables.</summary>
    public abstract Dictionary<string, string> Logs(HostClient client, Dictionary<string, string> globals);

    /// <summary>Whether the server will have a binary log in its guest.</summary>
    public virtual bool GetsLog(Dictionary<string, string> globals) => true;

    public abstract int CountOwnThreads(HostClient client);

    /// <summary>The id of the primary to which it is connected, or null.</summary>
    public abstract string? FindPrimary(HostClient client);

    /// <summary>The objects for the rules of <see cref="ImportRules.Probes"/>.</summary>
    public abstract Dictionary<string, List<string>> Find(HostClient client);

    /// <summary>The users with a login plugin that matches a pattern.</summary>
    public abstract List<string> UsersOf(HostClient client, string plugins);

    /// <summary>The function returns the values that a start gives the variables, as NAME=VALUE.</summary>
    public abstract RestartFacts ObserveRestart(HostClient client, Func<List<string>> configured);

    /// <summary>The changes at run time that the server cannot persist itself.</summary>
    public virtual RuntimeOptions ObserveRuntime(HostClient client, bool isGuest) => new([]);

    /// <summary>What an import changes in the server.</summary>
    public abstract Finding[] DescribeImport(ImportFacts facts, bool isReplica);

    /// <summary>The steps in the host's server before its import. The function observes its restart.</summary>
    public virtual Step[] PrepareImport(Hook hook, HostClient client, Func<RestartFacts> restart) => [];

    /// <summary>Runs in the guest after each start.</summary>
    public virtual void CompleteImport(Options options) { }

    /// <summary>Null if the imported unit needs no preparation for an export.</summary>
    public virtual OriginService? OriginOf(Hook hook, HostServer server, ProgramChange? change) => null;

    /// <summary>The lines that a new service needs beyond the stated options.</summary>
    public virtual string[] KeptOptions(HostServer server, Dictionary<string, string> stated) => [];
}

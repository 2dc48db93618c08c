using VersionManager.Contracts.Control;

namespace VersionManager.Recipes.Hosts;

/// <summary>A recipe's part of an import. Each phase is a process of its own, with the rights of the server's account.</summary>
public interface IImport
{
    /// <summary>The server's account and data folders, from the plan's variables.</summary>
    (string Account, string[] Data) Origin { get; }

    /// <summary>Changes nothing. Later phases get the plan's variables.</summary>
    HostPlan Discover(ServerSearch search);

    /// <summary>The steps before the pause, while the host's server still runs.</summary>
    IEnumerable<Step> Prepare();

    /// <summary>What a revert needs after it has undone those steps. It runs before the server's start, and after it.</summary>
    IEnumerable<Step> Recover() => [];

    /// <summary>Only for a plan with <see cref="HostPlan.ImportSparePort"/>.</summary>
    IReplicatedHandover? Replication => null;
}

/// <summary>A recipe's part of an export. Each phase is a process of its own, with the rights of the release's user.</summary>
public interface IExport
{
    /// <summary>Whether the service starts while the clients of its Unix sockets wait.</summary>
    bool CanHoldSockets => true;

    /// <summary>Changes nothing. Later phases get the plan's variables.</summary>
    HostPlan Plan();

    /// <summary>The steps before the pause, while the guest still runs.</summary>
    IEnumerable<Step> Prepare();

    /// <summary>The steps in the pause, while no server has the data.</summary>
    IEnumerable<Step> Adopt() => [];

    /// <summary>The steps after the clients are released. They are never undone.</summary>
    IEnumerable<Step> Finish();

    /// <summary>Only for a plan with <see cref="HostPlan.ExportSparePort"/>.</summary>
    IReplicatedHandover? Replication => null;
}

/// <summary>The further phases of an import or export whose next server starts as a replica of the previous one.</summary>
public interface IReplicatedHandover
{
    /// <summary>The data path, which the next server gets.</summary>
    string Data { get; }

    /// <summary>Fills the empty folder of an import's guest, before that starts.</summary>
    void PrepareReplica();

    /// <summary>Returns when the next server has all data, and follows the changes.</summary>
    void Replicate();

    /// <summary>In the pause: ends the previous server's writes, promotes the next one, and frees or takes the port.</summary>
    void HandOver();

    /// <summary>After the commit: lets the previous server stop without saving.</summary>
    void Retire();

    /// <summary>Deletes the files of a stopped server: the previous one after a commit, or the next one after a revert.</summary>
    void Discard(string folder, bool isNext);
}

/// <summary>A recipe's part of the plan of Invoke-DatabaseUpgrade. It has the rights of the server's account.</summary>
public interface IUpgrade
{
    /// <summary>Changes nothing.</summary>
    /// <param name="search">The server.</param>
    /// <param name="discover">Plans its import.</param>
    DatabaseUpgradePlan Plan(ServerSearch search, Func<HostPlan> discover);
}

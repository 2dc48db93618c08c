using VersionManager.Contracts.Control;

namespace VersionManager.Recipes.Hosts;

/// <summary>Takes over a server of the host. Each phase runs as root in a process of its own, and can be repeated.</summary>
internal interface IImport
{
    /// <summary>Changes nothing. Later phases get the plan's variables.</summary>
    HostPlan Discover();

    /// <summary>Runs before the pause, while the host's server still runs.</summary>
    void Prepare();

    /// <summary>Undoes any part of <see cref="Prepare"/>. The server may be stopped.</summary>
    void Revert();
}

/// <summary>Hands a version to the host. Each phase runs as root in a process of its own, and can be repeated.</summary>
internal interface IExport
{
    /// <summary>Changes nothing. Later phases get the plan's variables.</summary>
    HostPlan Plan();

    /// <summary>Runs before the pause, while the guest still runs.</summary>
    void Prepare();

    /// <summary>Runs in the pause, while no server has the data.</summary>
    void Adopt() { }

    /// <summary>Undoes any part of <see cref="Prepare"/> and <see cref="Adopt"/>.</summary>
    void Revert();

    /// <summary>Runs after the clients are released.</summary>
    void Finish();
}

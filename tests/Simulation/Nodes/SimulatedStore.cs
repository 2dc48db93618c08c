namespace VersionManager.Simulation.Nodes;

/// <summary>A counter that clients increment on one node, and the kernel state by which they reach its versions.</summary>
internal sealed class SimulatedStore
{
    /// <summary>The value that each version has on disk.</summary>
    public Dictionary<Version, long> Values { get; } = [];

    /// <summary>The last value that a client saw acknowledged.</summary>
    public long Acknowledged { get; set; }

    /// <summary>The version that the kernel sends new connections to. It outlasts the daemon.</summary>
    public Version? Default { get; private set; }

    /// <summary>The versions that clients are connected to. They stay until they are disconnected.</summary>
    public HashSet<Version> Connected { get; } = [];

    public void Route(Version? version)
    {
        Default = version;
        if (version is not null)
            Connected.Add(version);
    }

    public void Disconnect(Version version)
    {
        Connected.Remove(version);
        Route(Default);
    }

    public void CutPower()
    {
        Connected.Clear();
        Default = null;
    }
}

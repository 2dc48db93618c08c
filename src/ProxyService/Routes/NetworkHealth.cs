namespace VersionManager.ProxyService.Routes;

/// <summary>Whether the kernel had all rules and routes that the data path needs, at the last check.</summary>
internal sealed class NetworkHealth(KernelSupport kernel, IDataPath dataPath)
{
    private volatile string? _damage;
    private long _restored;

    /// <summary>Why removed rules or routes could not be put back; null where nothing is missing.</summary>
    public string? Damage => _damage;

    /// <summary>What to do about packets that are dropped, or soon will be, a sentence for each cause.</summary>
    public IReadOnlyList<string> Obstacles { get; private set; } = [];

    /// <summary>Why guests cannot reach their peers on this kernel; null if they can.</summary>
    public string? KernelFault => kernel.Fault;

    /// <summary>Everything that drops traffic or moves it to a slower path, with what to do about it.</summary>
    public IReadOnlyList<string> Warnings =>
        [.. kernel.Fault is { } fault ? new[] { fault } : [], .. kernel.Fallbacks, .. dataPath.Fallbacks(), .. Obstacles];

    /// <summary>How many rules, routes, addresses and settings were put back since the daemon started.</summary>
    public long Restored => Interlocked.Read(ref _restored);

    /// <summary>Reports that nothing is missing any more.</summary>
    /// <param name="restored">How many things were put back.</param>
    public void IsWhole(int restored)
    {
        Interlocked.Add(ref _restored, restored);
        _damage = null;
    }

    /// <summary>Reports the <see cref="Obstacles"/>.</summary>
    /// <returns>Whether that is news.</returns>
    public bool IsBlocked(IReadOnlyList<string> obstacles)
    {
        bool isNew = obstacles.Except(Obstacles, StringComparer.Ordinal).Any();
        Obstacles = obstacles;
        return isNew;
    }

    /// <summary>Reports that something is missing and could not be put back.</summary>
    public void IsDamaged(string why) => _damage = why;
}

using System.Collections.Concurrent;

namespace VersionManager.Recipes.Hooks;

/// <summary>Connections that a <see cref="HookServer"/> opened before the pause. Their servers may have closed them.</summary>
public sealed class PreparedConnections
{
    private readonly ConcurrentDictionary<string, IDisposable> _open = [];

    public void Add(string name, IDisposable connection) => _open[name] = connection;

    /// <summary>The caller becomes its owner. Returns null if there is none, as in a hook with its own process.</summary>
    public T? Take<T>(string name)
        where T : class, IDisposable => _open.TryRemove(name, out IDisposable? connection) ? (T)connection : null;
}
